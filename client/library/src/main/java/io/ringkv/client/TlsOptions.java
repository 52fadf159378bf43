package io.ringkv.client;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;

/**
 * The PEM files with which a client uses TLS. The client reads them when it is created and before each new connection,
 * so they can be renewed while it runs; it ignores a change that makes them invalid.
 *
 * <pre>{@code
 * ClientOptions.builder().endpoints("kv1:7400").tls(TlsOptions.trusting(Path.of("ca.crt"))).build();
 * }</pre>
 *
 * @param ca the CAs, one of which must have signed a server's certificate. That certificate must also name the host to
 *     which the client connects
 * @param certificate the client's certificate, followed by those of intermediate CAs
 * @param key its private key, not encrypted
 */
public record TlsOptions(Path ca, Optional<Path> certificate, Optional<Path> key) {
    /** @throws RingKvException INVALID_ARGUMENT if only one of the certificate and the key is given */
    public TlsOptions {
        Objects.requireNonNull(ca, "ca");
        if (certificate.isPresent() != key.isPresent()) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "A client certificate and its private key must be given together");
        }
    }

    /** Returns options without a client certificate. */
    public static TlsOptions trusting(Path ca) {
        return new TlsOptions(ca, Optional.empty(), Optional.empty());
    }

    /** Returns a copy with a client certificate. */
    public TlsOptions withCertificate(Path certificateFile, Path keyFile) {
        return new TlsOptions(ca, Optional.of(certificateFile), Optional.of(keyFile));
    }
}
