package io.ringkv.bench;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/** One measurement, written as {@code OPERATION[:CALLERS[:CLIENTS]]}. The callers are divided among the clients. */
public record Step(Operation operation, int callers, int clients) {
    /** A window follows an unmeasured lead-in of this part of its length. */
    public static final int LEAD_IN_DIVISOR = 8;

    private static final String SYNTAX = "[a-z-]+(:[1-9][0-9]{0,3}){0,2}";

    /** What a step does; docs/internals/benchmarks.md describes each. Those before {@link #QUEUE} last for a window. */
    public enum Operation {
        PUT,
        GET,
        TRANSFER,
        UPDATE,
        LOCK,
        WATCH,
        PUT_BESIDE_WATCH,
        PUT_BESIDE_WATCHES,
        TXN_ONE_SHARD,
        TXN_TWO_SHARDS,
        YCSB_A,
        YCSB_B,
        YCSB_C,
        COMPARE_AND_PUT,
        LIST,
        TENANT,
        TENANT_BESIDE_PUTS,
        TENANT_BESIDE_LISTS,
        TENANT_BESIDE_WATCHES,
        TENANTS_PACED,
        QUEUE,
        TENANTS_IDLE,
        FOLLOW,
        RESTART,
        WIPE,
        BACKUP,
        DISK,
        FAILOVER,
        DAY,
        START;

        /** Whether it is a plain load of any length, which can serve as a warm-up. */
        public boolean isWindow() {
            return compareTo(QUEUE) < 0;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** Plain puts of the same callers. */
    public Step asPuts() {
        return new Step(Operation.PUT, callers, clients);
    }

    /** Reads a step; throws IllegalArgumentException if the text is none. */
    public static Step parse(String text) {
        String[] parts = (text + ":1:1").split(":", -1);
        for (Operation operation : Operation.values()) {
            if (text.matches(SYNTAX) && operation.toString().equals(parts[0])) {
                return new Step(operation, Integer.parseInt(parts[1]), Integer.parseInt(parts[2]));
            }
        }
        throw new IllegalArgumentException("'" + text + "' is not a step such as put:64; the operations are "
                + Arrays.stream(Operation.values()).map(String::valueOf).collect(Collectors.joining(", ")));
    }

    @Override
    public String toString() {
        return operation + ":" + callers + ":" + clients;
    }
}
