package io.ringkv.raft.workaround;

import static io.ringkv.raft.workaround.RatisInternals.field;
import static io.ringkv.raft.workaround.RatisInternals.method;
import static io.ringkv.raft.workaround.RatisInternals.type;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.metrics.LeaderElectionMetrics;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this invariant: an election changes the member's term, vote or role only under the division's monitor, and only
 * while it is the member's current election.
 *
 * <p>Ratis locks the adapter between an election and its division instead of the division (Ratis:
 * {@code LeaderElection#askForVotes}). So a candidate's vote for itself can overwrite a vote that the member has just
 * granted in a later term, and two threads can write {@code raft-meta} at once. This class wraps that adapter. Its only
 * way in is the election's timer, which the election's thread starts before it does anything else (Ratis:
 * {@code LeaderElection#runImpl}).
 */
public final class LockedElections {
    private static final Field METRICS = field(RatisInternals.DIVISION, "leaderElectionMetrics");
    private static final Field TIMER = field(LeaderElectionMetrics.class, "electionTime");
    private static final Field ROLE = field(RatisInternals.DIVISION, "role");
    private static final Field CURRENT = field(ROLE.getType(), "leaderElection");
    private static final Field ADAPTER = field(type("org.apache.ratis.server.impl.LeaderElection"), "server");

    /** The methods of the adapter that change the term, the vote or the role. */
    private static final Set<Method> CHANGES = Set.of(
            method(ADAPTER.getType(), "initElection", type("org.apache.ratis.server.impl.LeaderElection$Phase")),
            method(ADAPTER.getType(), "changeToLeader"),
            method(
                    ADAPTER.getType(),
                    "rejected",
                    long.class,
                    type("org.apache.ratis.server.impl.LeaderElection$ResultAndTerm")));

    private final RaftServer.Division division;

    /** Ratis changes it under the division's monitor whenever the member becomes a candidate or stops being one. */
    private final AtomicReference<?> current;

    private LockedElections(RaftServer.Division division, AtomicReference<?> current) {
        this.division = division;
        this.current = current;
    }

    /** Call it before the division's first election. */
    public static void install(RaftServer.Division division) {
        try {
            LockedElections elections =
                    new LockedElections(division, (AtomicReference<?>) CURRENT.get(ROLE.get(division)));
            Object metrics = METRICS.get(division);
            Timekeeper timer = (Timekeeper) TIMER.get(metrics);
            TIMER.set(metrics, (Timekeeper) () -> {
                elections.lockCurrent();
                return timer.time();
            });
        } catch (IllegalAccessException e) {
            throw new LinkageError("The elections of a Ratis division are not accessible", e);
        }
    }

    /** If the calling thread's election is no longer the current one, Ratis has closed it, and it changes nothing. */
    private void lockCurrent() {
        synchronized (division) {
            Object election = current.get();
            if (election == null) {
                return;
            }
            try {
                Class<?> type = ADAPTER.getType();
                InvocationHandler locked = locked(election, ADAPTER.get(election));
                ADAPTER.set(election, Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, locked));
            } catch (IllegalAccessException e) {
                throw new LinkageError("An election of Ratis is not accessible", e);
            }
        }
    }

    private InvocationHandler locked(Object election, Object adapter) {
        return (_, method, arguments) -> {
            if (!CHANGES.contains(method)) {
                return call(adapter, method, arguments);
            }
            synchronized (division) {
                if (!election.equals(current.get())) {
                    // Ratis ignores any exception of an election that it has closed.
                    throw new CancellationException("the election has ended");
                }
                return call(adapter, method, arguments);
            }
        };
    }

    private static @Nullable Object call(Object adapter, Method method, Object @Nullable [] arguments)
            throws Throwable {
        try {
            method.setAccessible(true);
            return method.invoke(adapter, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
