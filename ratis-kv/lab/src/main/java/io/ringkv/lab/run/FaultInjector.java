package io.ringkv.lab.run;

import java.util.List;

/** Injects faults into the cluster during a run. */
public interface FaultInjector {
    /**
     * Says, before the start, that the callers send a call again if its server ends, so that a restart need not fail
     * any.
     */
    default void expectRetries() {}

    /** Begins; returns at once. What is done is added to the record. */
    void start(Recorder recorder);

    /** Nothing more is begun, and what is under way is undone soon; returns at once. */
    default void end() {}

    /** Ends, and undoes what was done; returns when the cluster should be able to work again. */
    void heal();

    /** Ends, and undoes what was done, without waiting for the cluster to work again. */
    default void abort() {}

    /** The faults that could not be injected or undone so far. Any entry rules out the verdict OK. Any thread. */
    default List<String> problems() {
        return List.of();
    }

    /** Whether something stays broken and nothing more will be done, so that it is of no use to go on. Any thread. */
    default boolean isStuck() {
        return false;
    }

    /** Nothing. */
    static FaultInjector none() {
        return new FaultInjector() {
            @Override
            public void start(Recorder recorder) {}

            @Override
            public void heal() {}
        };
    }
}
