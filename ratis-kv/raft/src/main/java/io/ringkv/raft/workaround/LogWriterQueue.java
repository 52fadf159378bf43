package io.ringkv.raft.workaround;

import static io.ringkv.raft.workaround.RatisInternals.method;
import static io.ringkv.raft.workaround.RatisInternals.type;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Keeps this invariant: the log writer has no task left when a snapshot replaces the log.
 *
 * <p>Ratis discards the writer's queue at that moment (Ratis: {@code SegmentedRaftLogWorker#syncWithSnapshot}). The
 * appends of the discarded entries are never answered, and a follower with an unanswered append starts no election. A
 * discarded task may also be the one that creates or renames a file which a later task needs.
 */
public final class LogWriterQueue {
    private static final Class<?> SEGMENTS =
            type("org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache$TruncationSegments");
    private static final Method PURGE = method(RatisInternals.LOG_WRITER.getType(), "purge", SEGMENTS);
    private static final Method OUTCOME = method(PURGE.getReturnType(), "getFuture");
    private static final Object NO_SEGMENTS = noSegments();

    private LogWriterQueue() {}

    private static Object noSegments() {
        try {
            Constructor<?> constructor = SEGMENTS.getDeclaredConstructors()[0];
            constructor.setAccessible(true);
            return constructor.newInstance("drain", null, List.of());
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Ratis lists the segments of a purge differently", e);
        }
    }

    /**
     * Waits until the writer has done and fsynced all that it was given, by queueing a purge of nothing behind it. The
     * caller must keep new tasks away. If the queue is full, the timeout starts only when the purge has found room.
     *
     * @throws IOException if the purge fails, or is not done after the timeout
     */
    public static void drain(RaftLog log, long timeoutMillis) throws IOException {
        try {
            Object purge = PURGE.invoke(RatisInternals.LOG_WRITER.get(log), NO_SEGMENTS);
            ((Future<?>) OUTCOME.invoke(purge)).get(timeoutMillis, TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            throw new IOException("the log writer has not finished its tasks within " + timeoutMillis + " ms", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for the log writer");
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("The log writer of Ratis is not accessible", e);
        }
    }
}
