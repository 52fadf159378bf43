package io.ringkv.raft.workaround;

import static io.ringkv.raft.workaround.RatisInternals.field;
import static io.ringkv.raft.workaround.RatisInternals.method;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.util.AwaitToRun;

/**
 * Keeps a log from deadlocking when it closes. Ratis holds the log's write lock while it interrupts and joins the
 * thread that evicts the cache, and that thread ignores the interrupt while it waits for the same lock (Ratis:
 * {@code SegmentedRaftLog#close}, {@code #checkAndEvictCache}). The thread that replaces it stops waiting.
 */
public final class InterruptibleEviction {
    private static final Field THREAD = field(SegmentedRaftLog.class, "cacheEviction");
    private static final Field LOCK = field(RaftLogBase.class, "lock");
    private static final Method EVICT = method(SegmentedRaftLog.class, "checkAndEvictCache");

    private InterruptibleEviction() {}

    /** Call it after the log is open, and before the division accepts entries. */
    public static void install(RaftServer.Division division) throws IllegalAccessException {
        RaftLog log = division.getRaftLog();
        Lock lock = ((ReadWriteLock) LOCK.get(log)).writeLock();
        ((AwaitToRun) THREAD.get(log)).close();
        THREAD.set(log, new AwaitToRun(threadName(division.getMemberId()), () -> evict(log, lock)).start());
    }

    /** The start of the name that Ratis gives the thread. */
    static String threadName(RaftGroupMemberId member) {
        return member + "-cacheEviction";
    }

    private static void evict(RaftLog log, Lock lock) {
        try {
            lock.lockInterruptibly();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return;
        }
        try {
            EVICT.invoke(log);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Ratis could not evict the cache of a log", e);
        } finally {
            lock.unlock();
        }
    }
}
