package io.ringkv.lab.run;

import io.ringkv.testing.lab.history.History;

/** Receives the progress of a run. Called by the thread that executes the run. */
public interface RunListener {
    /** Something happens now. */
    void say(String text);

    /**
     * The load begins now.
     *
     * @param end ends it before its time; all else goes on as if time were over. Any thread, at any time
     */
    default void begins(Runnable end) {}

    /**
     * A second of load is over.
     *
     * @param number of the second, from 1
     */
    void second(int number, LiveCounts.Second counts);

    /** All is done and recorded. Nothing has been looked at yet, which may take long, or fail. */
    default void recorded(History history) {}
}
