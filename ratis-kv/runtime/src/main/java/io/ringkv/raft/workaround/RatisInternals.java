package io.ringkv.raft.workaround;

import io.ringkv.raft.StagedVoterChange;
import io.ringkv.raft.workaround.cost.DivisionTuning;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;

/** Opens the private members of Ratis' classes. One that this version of Ratis lacks is a {@link LinkageError}. */
public final class RatisInternals {
    public static final Class<?> DIVISION = type("org.apache.ratis.server.impl.RaftServerImpl");

    public static final Field LOG_WRITER = field(SegmentedRaftLog.class, "fileLogWorker");

    private RatisInternals() {}

    /** Looks up the members that the workarounds use, so that a missing one stops the start instead of a running group. */
    public static void check() {
        try {
            for (Class<?> user : List.of(
                    CachedSegments.class,
                    ElectionControl.class,
                    LogCacheLimit.class,
                    PromptClose.class,
                    StagedVoterChange.class,
                    TruncatedConfigurations.class)) {
                MethodHandles.lookup().ensureInitialized(user);
            }
        } catch (IllegalAccessException e) {
            throw new LinkageError("A workaround for Ratis is not accessible", e);
        }
        DivisionTuning.check();
    }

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
