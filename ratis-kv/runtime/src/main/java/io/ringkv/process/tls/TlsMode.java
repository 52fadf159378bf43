package io.ringkv.process.tls;

import java.util.Locale;

/**
 * How a process uses TLS. Processes in neighbouring modes can talk to each other, so a cluster can move step by step.
 */
public enum TlsMode {
    /** Accepts and sends only plaintext. */
    OFF,
    /** Accepts both, and connects in plaintext. */
    ALLOW,
    /** Accepts both, and connects with TLS. */
    PREFER,
    /** Accepts and sends only TLS. */
    REQUIRE;

    public boolean acceptsPlaintext() {
        return this != REQUIRE;
    }

    public boolean connectsWithTls() {
        return this == PREFER || this == REQUIRE;
    }

    /** The value of {@code tls.mode}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
