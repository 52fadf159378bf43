package io.ringkv.testing.arch.violations.process;

import io.ringkv.testing.arch.violations.client.NamingUtil;

/** Breaks a rule on purpose: the runtime does not depend on the client API. */
public final class NamesClient {
    Class<?> names() {
        return NamingUtil.class;
    }
}
