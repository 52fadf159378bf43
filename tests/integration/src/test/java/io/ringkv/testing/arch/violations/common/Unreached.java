package io.ringkv.testing.arch.violations.common;

/** Breaks a rule on purpose: neither the API nor the state machine reaches it. */
public final class Unreached {}
