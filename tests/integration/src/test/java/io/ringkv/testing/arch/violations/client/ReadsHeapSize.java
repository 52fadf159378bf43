package io.ringkv.testing.arch.violations.client;

/** Breaks a rule on purpose: only wiring reads the size of the heap. */
public final class ReadsHeapSize {
    long limit() {
        return Runtime.getRuntime().maxMemory() / 4;
    }
}
