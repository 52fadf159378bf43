package io.ringkv.rpc.support;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import io.ringkv.rpc.OnBehalfOf;
import java.util.Base64;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The headers that say who makes a call. */
public final class AuthHeaders {
    public static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
    public static final Metadata.Key<OnBehalfOf> ON_BEHALF_OF =
            Metadata.Key.of("ringkv-on-behalf-of-bin", ProtoUtils.metadataMarshaller(OnBehalfOf.getDefaultInstance()));

    private AuthHeaders() {}

    /** The authorization of a server or manager; null if the cluster has no secret. */
    public static @Nullable String member(ByteString secret) {
        return secret.isEmpty() ? null : "Member " + Base64.getEncoder().encodeToString(secret.toByteArray());
    }

    /** Adds the sender's credentials to each call, except to one that is forwarded for an unverified caller. */
    public static ClientInterceptor authorizing(Supplier<@Nullable String> authorization) {
        return editing(headers -> {
            OnBehalfOf forwarded = headers.get(ON_BEHALF_OF);
            String value = authorization.get();
            if (value != null && (forwarded == null || !forwarded.getUser().isEmpty())) {
                headers.put(AUTHORIZATION, value);
            }
        });
    }

    /**
     * Makes each call one for another caller.
     *
     * @param unverified that caller's own authorization, if the receiver is to check it
     */
    public static ClientInterceptor forwarding(OnBehalfOf caller, @Nullable String unverified) {
        return editing(headers -> {
            headers.put(ON_BEHALF_OF, caller);
            if (unverified != null) {
                headers.put(AUTHORIZATION, unverified);
            }
        });
    }

    static ClientInterceptor editing(Consumer<Metadata> edit) {
        return new ClientInterceptor() {
            @Override
            public <Q, P> ClientCall<Q, P> interceptCall(
                    MethodDescriptor<Q, P> method, CallOptions options, Channel next) {
                return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
                    @Override
                    public void start(Listener<P> listener, Metadata headers) {
                        edit.accept(headers);
                        super.start(listener, headers);
                    }
                };
            }
        };
    }
}
