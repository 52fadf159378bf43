package io.ringkv.testing.ratis;

import io.ringkv.common.Await;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.util.LifeCycle.State;
import org.jspecify.annotations.Nullable;

/**
 * A state machine without state, with which a test pauses Ratis' log writer. The writer waits for its state machine
 * before each fsync and at the end of each truncation. Thread-safe.
 */
final class PausingStateMachine extends BaseStateMachine {
    private volatile @Nullable SnapshotInfo snapshot;
    private volatile CompletableFuture<Void> fsyncs = CompletableFuture.completedFuture(null);
    private volatile CompletableFuture<Void> truncations = CompletableFuture.completedFuture(null);

    /** @param snapshotEnd the last entry of the snapshot from which the member starts, if it has one */
    PausingStateMachine(@Nullable TermIndex snapshotEnd) {
        if (snapshotEnd == null) {
            snapshot = null;
        } else {
            snapshot = new FileListSnapshotInfo(List.of(), snapshotEnd.getTerm(), snapshotEnd.getIndex());
            setLastAppliedTermIndex(snapshotEnd);
        }
    }

    /** Holds a snapshot that ends with this entry, and waits for Ratis to load it. */
    void receiveSnapshot(TermIndex end) {
        snapshot = new FileListSnapshotInfo(List.of(), end.getTerm(), end.getIndex());
        setLastAppliedTermIndex(end);
        List.of(State.STARTING, State.RUNNING, State.PAUSING, State.PAUSED).forEach(getLifeCycle()::transition);
    }

    /** The log writer stops before its next fsync, as on a slow disk. */
    void pauseFsyncs() {
        fsyncs = new CompletableFuture<>();
    }

    /** Waits until the log writer has stopped there. */
    void awaitPausedFsync() {
        Await.until("the log writer waits for its fsync", () -> fsyncs.getNumberOfDependents() > 0);
    }

    void resumeFsyncs() {
        fsyncs.complete(null);
    }

    /** The log writer stops in its next truncation, so that later entries queue up. */
    void pauseTruncations() {
        truncations = new CompletableFuture<>();
    }

    void resumeTruncations() {
        truncations.complete(null);
    }

    @Override
    public CompletableFuture<Void> flush(long logIndex) {
        return fsyncs;
    }

    @Override
    public CompletableFuture<Void> truncate(long logIndex) {
        return truncations;
    }

    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        return snapshot;
    }
}
