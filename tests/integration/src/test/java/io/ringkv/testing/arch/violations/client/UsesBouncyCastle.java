package io.ringkv.testing.arch.violations.client;

import org.bouncycastle.asn1.x500.X500Name;

final class UsesBouncyCastle {
    X500Name name() {
        return new X500Name("CN=a");
    }
}
