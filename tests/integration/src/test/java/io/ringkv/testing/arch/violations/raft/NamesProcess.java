package io.ringkv.testing.arch.violations.raft;

import io.ringkv.testing.arch.violations.process.NamesClient;

/** Breaks a rule on purpose: the Raft adapter does not depend on process wiring. */
public final class NamesProcess {
    Class<?> names() {
        return NamesClient.class;
    }
}
