package io.ringkv.client.wiring;

import io.netty.handler.ssl.SslContext;
import io.ringkv.client.TlsOptions;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.tls.RenewedContext;
import io.ringkv.rpc.tls.TlsFiles;
import io.ringkv.rpc.tls.TlsMaterial;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** Applies {@link TlsOptions} to outgoing connections. */
public final class ClientTls {
    private ClientTls() {}

    /**
     * Returns loops whose channels use these options. The loops are obtained only if the files are valid.
     *
     * @throws io.ringkv.common.error.RingKvException TLS_FILE_INVALID
     */
    public static EventLoops apply(Optional<TlsOptions> options, Supplier<EventLoops> loops) {
        if (options.isEmpty()) {
            return loops.get();
        }
        TlsOptions tls = options.get();
        // A cluster key is one file with a member's certificate and the members' CA, which is the only one it trusts.
        boolean isOneFile = tls.certificate().equals(Optional.of(tls.ca()));
        SslContext context = new RenewedContext(renewed(
                tls,
                material ->
                        isOneFile && material.hasMemberName() ? material.memberContext() : material.clientContext()));
        return loops.get().withTls(context);
    }

    /**
     * Returns a source of contexts that follows changes of the files.
     *
     * @throws io.ringkv.common.error.RingKvException TLS_FILE_INVALID
     */
    public static <T> Supplier<T> renewed(TlsOptions tls, Function<TlsMaterial, T> context) {
        TlsFiles<T> files = new TlsFiles<>(
                tls.ca(), tls.certificate().orElse(null), tls.key().orElse(null), context);
        return () -> {
            files.reload();
            return files.current();
        };
    }
}
