package io.ringkv.raft.workaround.cost;

import static io.ringkv.raft.workaround.RatisInternals.field;
import static io.ringkv.raft.workaround.RatisInternals.method;
import static io.ringkv.raft.workaround.RatisInternals.type;

import com.google.common.util.concurrent.ForwardingExecutorService;
import io.ringkv.raft.workaround.RatisInternals;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.ExecutorService;

/** Saves the second for which Ratis waits when it closes an idle log. */
final class PromptClose {

    private static final Field WRITER_THREAD = field(RatisInternals.LOG_WRITER.getType(), "workerThreadExecutor");
    private static final Class<?> SEGMENTS =
            type("org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache$TruncationSegments");
    private static final Method PURGE = method(RatisInternals.LOG_WRITER.getType(), "purge", SEGMENTS);
    private static final Object NO_SEGMENTS = noSegments();

    private PromptClose() {}

    private static Object noSegments() {
        try {
            Constructor<?> constructor = SEGMENTS.getDeclaredConstructors()[0];
            constructor.setAccessible(true);
            return constructor.newInstance("close", null, List.of());
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Ratis lists the segments of a purge differently", e);
        }
    }

    /**
     * An idle log writer looks only once a second whether it was closed (Ratis: {@code SegmentedRaftLogWorker#run}). An
     * interrupt could close the file that it writes, so it is woken by a task that purges nothing.
     */
    static void wakeOnClose(Object writer) throws IllegalAccessException {
        ExecutorService thread = (ExecutorService) WRITER_THREAD.get(writer);
        WRITER_THREAD.set(writer, new ForwardingExecutorService() {
            @Override
            protected ExecutorService delegate() {
                return thread;
            }

            @Override
            public void shutdown() {
                thread.shutdown();
                try {
                    PURGE.invoke(writer, NO_SEGMENTS);
                } catch (ReflectiveOperationException e) {
                    throw new LinkageError("The log writer of Ratis is not accessible", e);
                }
            }
        });
    }
}
