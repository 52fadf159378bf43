package io.ringkv.raft.workaround.cost;

import static io.ringkv.raft.workaround.RatisInternals.field;
import static io.ringkv.raft.workaround.RatisInternals.type;

import io.ringkv.raft.workaround.InterruptibleEviction;
import io.ringkv.raft.workaround.RatisInternals;
import java.lang.reflect.Field;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.MemoizedSupplier;

/**
 * Replaces parts of a division while it starts.
 *
 * <p>That happens when Ratis creates the thread that applies entries (Ratis: {@code ServerState#start}). The log is
 * open then, but the division accepts no entries and starts no election before {@code RaftServerImpl#start} has ended.
 * So no thread is using what is replaced, and those that use it later see the replacement.
 */
public final class DivisionTuning {

    private static final Field UPDATER = field(RatisInternals.STATE.getType(), "stateMachineUpdater");
    private static final Field SIGNAL =
            field(type("org.apache.ratis.server.impl.StateMachineUpdater"), "awaitForSignal");

    static {
        RatisInternals.check(InlineReplies.class, InterruptibleEviction.class, LazyWriteBuffer.class);
    }

    private DivisionTuning() {}

    /** Call it while the division initializes its state machine, on that thread. */
    public static void install(RaftServer.Division division) {
        try {
            Object state = RatisInternals.STATE.get(division);
            Supplier<?> updater = (Supplier<?>) UPDATER.get(state);
            UPDATER.set(state, MemoizedSupplier.valueOf(() -> tune(division, updater.get())));
        } catch (IllegalAccessException e) {
            throw new LinkageError("The state of a Ratis division is not accessible", e);
        }
    }

    private static Object tune(RaftServer.Division division, Object updater) {
        try {
            SIGNAL.set(updater, new RememberedSignal(updater));
            LazyWriteBuffer.install(RatisInternals.LOG_WRITER.get(division.getRaftLog()));
            InlineReplies.install(division);
            InterruptibleEviction.install(division);

            return updater;
        } catch (IllegalAccessException e) {
            throw new LinkageError("A part of a Ratis division is not accessible", e);
        }
    }
}
