package io.ringkv.testing.arch.violations.common;

import io.ringkv.testing.arch.violations.client.NamingUtil;

/** Breaks a rule on purpose: the common packages do not depend on the client. */
public final class NamesClient {
    Class<?> names() {
        return NamingUtil.class;
    }
}
