package io.ringkv.rpc.support;

import io.grpc.MethodDescriptor;
import io.ringkv.rpc.ClientFrame;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.ServerFrame;

/**
 * The stream method of the Kv service with {@link AliasingMarshaller}. It is wire-compatible with the generated one but
 * avoids its copies.
 */
public final class KvMethods {

    private static final MethodDescriptor<ClientFrame, ServerFrame> STREAM = KvGrpc.getStreamMethod().toBuilder(
                    AliasingMarshaller.of(ClientFrame.getDefaultInstance()),
                    AliasingMarshaller.of(ServerFrame.getDefaultInstance()))
            .build();

    private KvMethods() {}

    /** The batch stream. */
    public static MethodDescriptor<ClientFrame, ServerFrame> stream() {
        return STREAM;
    }
}
