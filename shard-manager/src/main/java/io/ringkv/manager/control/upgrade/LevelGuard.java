package io.ringkv.manager.control.upgrade;

import io.ringkv.manager.control.ClusterLog;
import io.ringkv.manager.state.Applied;
import io.ringkv.manager.state.ClusterMachine;
import io.ringkv.manager.state.LoggedCommand;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Keeps refused commands out of the log if an older manager cannot read them. That manager would stop at the entry, so
 * the cluster could not go back to the older release although its feature level is unchanged.
 */
public final class LevelGuard {
    private LevelGuard() {}

    /**
     * Proposes a command. One that is logged only if it takes effect waits until all earlier entries are applied, and
     * is then decided here exactly as the log will decide it.
     *
     * @param thread the calling thread, on which all commands are proposed, so that none can come in between
     */
    public static CompletionStage<Applied> propose(ClusterLog log, LoggedCommand logged, Executor thread) {
        if (!logged.command().isLoggedOnlyIfEffective()) {
            return log.propose(logged);
        }
        CompletableFuture<Void> applied = log.allApplied();
        if (!applied.isDone() || applied.isCompletedExceptionally()) {
            return applied.thenComposeAsync(done -> propose(log, logged, thread), thread);
        }
        Applied trial =
                ClusterMachine.apply(log.state(), logged, log.leadership().term(), 0);
        return trial.events().isEmpty() ? CompletableFuture.completedFuture(trial) : log.propose(logged);
    }
}
