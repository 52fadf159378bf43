package io.ringkv.lab.nemesis;

import java.io.IOException;
import java.util.List;

/** A fault for which it is known whom it meets. Used by one thread. */
interface FaultAction {
    /** How and whom, in single words. */
    List<String> words();

    /** Waits until it may be done; false if it must not, and then it is not. */
    default boolean awaitPermission() throws IOException, InterruptedException {
        return true;
    }

    /** Does it. */
    void inflict() throws IOException, InterruptedException;

    /** Undoes it. */
    void undo() throws IOException, InterruptedException;
}
