package io.ringkv.lab.workload;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.util.Objects;

/**
 * An operation that is about to be performed.
 *
 * @param function the kind of operation
 * @param key the key that it acts on
 * @param input the input
 * @param action performs it
 */
public record WorkloadCall(Function function, String key, Datum input, Action action) {
    /** Not null. */
    public WorkloadCall {
        Objects.requireNonNull(function, "function");
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(input, "input");
        Objects.requireNonNull(action, "action");
    }

    /** Talks to the store. Blocks; throws what the client throws. */
    @FunctionalInterface
    public interface Action {
        /**
         * Does it once.
         *
         * @throws io.ringkv.common.error.RingKvException with the client's word on whether it was applied
         */
        Answer perform(Access access);
    }
}
