package io.ringkv.testing.arch.violations.rpc.support;

import io.ringkv.testing.arch.violations.client.NamingUtil;

/** Breaks a rule on purpose: RPC support serves both clients and servers. */
public final class NamesClient {
    Class<?> names() {
        return NamingUtil.class;
    }
}
