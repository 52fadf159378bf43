package io.ringkv.rpc.support;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;

/**
 * How a client asks one member to pass its calls on to another. The method name gets a prefix, so that a release
 * without forwarding refuses the call instead of answering in the other's place.
 */
public final class Forwarding {
    public static final String METHOD_PREFIX = "forward.";

    /** The client address of the target, as the shard map has it. */
    public static final Metadata.Key<String> TARGET =
            Metadata.Key.of("ringkv-forward-to", Metadata.ASCII_STRING_MARSHALLER);

    private Forwarding() {}

    /** Has each call forwarded to this member. */
    public static ClientInterceptor to(HostPort target) {
        ClientInterceptor header = AuthHeaders.editing(headers -> headers.put(TARGET, target.toString()));
        return new ClientInterceptor() {
            @Override
            public <Q, P> ClientCall<Q, P> interceptCall(
                    MethodDescriptor<Q, P> method, CallOptions options, Channel next) {
                return header.interceptCall(
                        method.toBuilder()
                                .setFullMethodName(METHOD_PREFIX + method.getFullMethodName())
                                .build(),
                        options,
                        next);
            }
        };
    }
}
