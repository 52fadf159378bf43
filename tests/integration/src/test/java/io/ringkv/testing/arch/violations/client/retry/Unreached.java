package io.ringkv.testing.arch.violations.client.retry;

/** Breaks a rule on purpose: no class of the API reaches it. */
public final class Unreached {}
