package io.ringkv.raft.workaround.cost;

import static io.ringkv.raft.workaround.RatisInternals.field;

import io.ringkv.raft.workaround.RatisInternals;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.util.AutoCloseableLock;
import org.apache.ratis.util.TimeDuration;

/**
 * Lets a follower answer entries on its log writer's thread, and a heartbeat on the thread that received it. Ratis
 * hands each reply to a thread pool of the division (Ratis: {@code RaftServerImpl#appendEntriesAsync}).
 *
 * <p>The reply is the pool's only {@code whenCompleteAsync}. Its other tasks stay in the pool: one is a blocking call
 * that is submitted under the division's monitor (Ratis: {@code TransferLeadership#sendStartLeaderElection}).
 *
 * <p><b>Locks.</b> The reply does not take the division's monitor, and neither thread holds it. It takes:
 *
 * <ul>
 *   <li>The log's lock, to advance the commit index. A holder of the write lock may be waiting for room in the log
 *       writer's queue, so the reply goes to the pool while the lock is held. If a writer comes just after that check
 *       and the queue is full, Ratis stops waiting after a second (Ratis: {@code RaftLogBase#updateCommitIndex}).
 *       Readers hold the lock only for lookups in memory, and Ratis has taken it for the same request on the receiving
 *       thread anyway.
 *   <li>The monitors of the configuration, of {@code TruncatedLog}, of {@code AckStateFile} and of the call that
 *       carries the reply. Their holders wait neither for the log writer nor for an event loop. {@code AckStateFile}
 *       waits for the disk only when the group has closed, or the file was damaged.
 * </ul>
 */
final class InlineReplies extends AbstractExecutorService {
    private static final Field EXECUTOR = field(RatisInternals.DIVISION, "serverExecutor");
    private static final Class<?> REPLY = typeOfWhenComplete();

    private final ExecutorService pool;
    private final BooleanSupplier isLogFree;

    InlineReplies(ExecutorService pool, BooleanSupplier isLogFree) {
        this.pool = pool;
        this.isLogFree = isLogFree;
    }

    static void install(RaftServer.Division division) throws IllegalAccessException {
        ExecutorService pool = (ExecutorService) EXECUTOR.get(division);
        RaftLogBase log = (RaftLogBase) division.getRaftLog();
        EXECUTOR.set(division, new InlineReplies(pool, () -> isFree(log)));
    }

    /** Whether no thread holds the log's lock at this moment. Never waits. */
    private static boolean isFree(RaftLogBase log) {
        if (log.hasWriteLock()) {
            return false;
        }
        try (AutoCloseableLock lock = log.tryWriteLock(TimeDuration.ZERO)) {
            return lock != null;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private static Class<?> typeOfWhenComplete() {
        List<Runnable> tasks = new ArrayList<>();
        var unused = CompletableFuture.completedFuture(0).whenCompleteAsync((value, failure) -> {}, tasks::add);
        return tasks.get(0).getClass();
    }

    @Override
    public void execute(Runnable task) {
        if (task.getClass() == REPLY && isLogFree.getAsBoolean() && !pool.isShutdown()) {
            task.run();
        } else {
            pool.execute(task);
        }
    }

    @Override
    public void shutdown() {
        pool.shutdown();
    }

    @Override
    public List<Runnable> shutdownNow() {
        return pool.shutdownNow();
    }

    @Override
    public boolean isShutdown() {
        return pool.isShutdown();
    }

    @Override
    public boolean isTerminated() {
        return pool.isTerminated();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
        return pool.awaitTermination(timeout, unit);
    }
}
