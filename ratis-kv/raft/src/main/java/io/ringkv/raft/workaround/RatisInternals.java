package io.ringkv.raft.workaround;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIndex;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;

/** Opens the private members of Ratis' classes. One that this version of Ratis lacks is a {@link LinkageError}. */
public final class RatisInternals {
    public static final Class<?> DIVISION = type("org.apache.ratis.server.impl.RaftServerImpl");

    public static final Field STATE = field(DIVISION, "state");
    public static final Field LOG_WRITER = field(SegmentedRaftLog.class, "fileLogWorker");

    private static final Field EVICTION_LIMIT = field(LOG_WRITER.getType(), "safeCacheEvictIndex");

    private RatisInternals() {}

    /** The index up to which Ratis may evict the log's entries from the heap, because their files are closed. */
    static RaftLogIndex evictionLimit(RaftLog log) throws IllegalAccessException {
        return (RaftLogIndex) EVICTION_LIMIT.get(LOG_WRITER.get(log));
    }

    /**
     * Has these classes look up their members now, so that a missing one stops the start instead of a running group.
     */
    public static void check(Class<?>... users) {
        for (Class<?> user : users) {
            var unused = type(user.getName());
        }
    }

    /** Loads and initializes a class. */
    public static Class<?> type(String name) {
        try {
            return Class.forName(name);
        } catch (ClassNotFoundException e) {
            throw new LinkageError("Ratis has no class " + name, e);
        }
    }

    public static Field field(Class<?> owner, String name) {
        try {
            Field field = owner.getDeclaredField(name);
            field.setAccessible(true);
            return field;
        } catch (NoSuchFieldException e) {
            throw new LinkageError("Ratis has no field " + owner.getSimpleName() + "." + name, e);
        }
    }

    public static Method method(Class<?> owner, String name, Class<?>... parameters) {
        try {
            Method method = owner.getDeclaredMethod(name, parameters);
            method.setAccessible(true);
            return method;
        } catch (NoSuchMethodException e) {
            throw new LinkageError("Ratis has no method " + owner.getSimpleName() + "." + name, e);
        }
    }
}
