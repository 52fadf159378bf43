package io.ringkv.mirror.cluster;

import java.util.concurrent.Executor;

/** The threads and timers of a command, in whose place a simulation runs everything on one thread. */
public interface Workers {
    /** Runs the short steps of the mirror with this name. */
    Executor quick(String name);

    /** Runs the steps that copy or compare all keys, so that they delay no short one. */
    Executor slow(String name);

    void repeat(long millis, Runnable task);

    /** Throws CLIENT_CLOSED if the command is interrupted. */
    void sleep(long millis);

    /** Drops the tasks that wait, interrupts those that run, and waits for them. Later tasks get new threads. */
    void stop();
}
