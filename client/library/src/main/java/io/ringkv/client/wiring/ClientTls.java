package io.ringkv.client.wiring;

import io.netty.handler.ssl.SslContext;
import io.ringkv.client.TlsOptions;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.tls.RenewedContext;
import io.ringkv.rpc.tls.TlsFiles;
import io.ringkv.rpc.tls.TlsMaterial;
import java.util.Optional;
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
        TlsFiles<SslContext> files = new TlsFiles<>(
                tls.ca(), tls.certificate().orElse(null), tls.key().orElse(null), TlsMaterial::clientContext);
        SslContext context = new RenewedContext(() -> {
            files.reload();
            return files.current();
        });
        return loops.get().withTls(context);
    }
}
