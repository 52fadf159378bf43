package io.ringkv.lab.nemesis;

import java.io.IOException;
import java.util.List;

/** A fault whose target members have been resolved, ready to be injected and undone. Used by one thread. */
interface FaultAction {
    /** The variant and the affected members, as single words. */
    List<String> words();

    /** Waits until the fault is safe to inject; false if it must be skipped. */
    default boolean awaitPermission() throws IOException, InterruptedException {
        return true;
    }

    /** Injects the fault. */
    void inflict() throws IOException, InterruptedException;

    /** Undoes it. */
    void undo() throws IOException, InterruptedException;
}
