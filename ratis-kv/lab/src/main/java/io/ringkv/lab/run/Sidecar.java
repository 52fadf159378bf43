package io.ringkv.lab.run;

import io.ringkv.lab.workload.Workload;
import io.ringkv.testing.lab.history.Operation;
import java.util.List;
import java.util.function.Consumer;

/** Runs beside the load, and adds operations to the history that are checked, but do not count as load. */
public interface Sidecar {
    Sidecar NONE = new Sidecar() {};

    /** Returns at once. */
    default void start(Recorder recorder) {}

    /** Is called after the final reads. The operations get their process numbers later. */
    default List<Operation> finish(Workload workload, Consumer<String> doubts) throws InterruptedException {
        return List.of();
    }
}
