package io.ringkv.cli.bench;

import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/** The operation that each benchmark caller repeats. */
public enum Workload {
    /** Overwrites random keys. */
    PUT {
        @Override
        CompletableFuture<?> start(Target target, BenchData data, long random) {
            return target.put(data.key(random), data.value(random));
        }
    },
    /** Reads random keys, linearizably. */
    GET {
        @Override
        CompletableFuture<?> start(Target target, BenchData data, long random) {
            return target.get(data.key(random));
        }
    },
    /** 95 reads to 5 writes. */
    MIX {
        @Override
        CompletableFuture<?> start(Target target, BenchData data, long random) {
            boolean write = Long.remainderUnsigned(Long.rotateLeft(random, 17), 100) < 5;
            return (write ? PUT : GET).start(target, data, random);
        }
    };

    /** Begins one operation. */
    abstract CompletableFuture<?> start(Target target, BenchData data, long random);

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
