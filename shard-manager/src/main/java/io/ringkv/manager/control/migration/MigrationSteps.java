package io.ringkv.manager.control.migration;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.migration.Migration;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.ServerAddresses;
import io.ringkv.manager.state.command.RaiseLevel;
import io.ringkv.manager.state.command.server.RegisterServer;
import java.util.List;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides how the leading manager raises a cluster to {@link Migration#LEVEL}. Each step follows from the replicated
 * state, so the next leader continues. Pure.
 *
 * <p>A server that last ran an older release must not block the migration, but {@link RaiseLevel} refuses to go past
 * it. The leader therefore first registers it with the level that it needs in order to return, and marks its version.
 * The server's next registration removes the mark, or is refused. So the log gets only entries that release 0.7 applies
 * too.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Nothing is proposed until a majority of the manager group runs a release that migrates.
 *   <li>A shard is raised only once a majority of its voters has registered with a release that supports the level.
 *   <li>After the raise, the manager accepts no heartbeat of a marked server.
 * </ul>
 */
public final class MigrationSteps {
    private static final String MARK = " (needs the new release)";

    private MigrationSteps() {}

    /**
     * The next command; null if the cluster has the level, or has to wait for managers.
     *
     * @param levelOf the highest level that a manager has reported; 0 if it has not reported
     */
    public static @Nullable ClusterCommand next(ClusterState state, ToIntFunction<ManagerId> levelOf) {
        if (!Migration.isPending(state.level()) || !hasMajority(state, levelOf)) {
            return null;
        }
        for (RegisteredServer server : state.servers().values()) {
            if (server.isPresent() && Migration.isPending(server.levelHighest())) {
                ServerRecord record = server.record();
                return new RegisterServer(
                        record.id(),
                        "",
                        ServerAddresses.of(record),
                        record.zone(),
                        marked(server.version()),
                        Migration.LEVEL);
            }
        }
        // A manager that returns with an older release stops at this entry, and its heartbeats are refused.
        return new RaiseLevel(
                Migration.LEVEL,
                Stream.concat(state.managers().members().stream(), state.managers().standbys().stream())
                        .map(ManagerRecord::id)
                        .toList());
    }

    /** A version has the form {@code VERSION+COMMIT}, or lacks the commit. */
    private static String marked(String version) {
        return version.replaceFirst("(?=\\+|$)", MARK);
    }

    /** Release 0.7 supports the level too, but its operator decides when to raise it. */
    private static boolean hasMajority(ClusterState state, ToIntFunction<ManagerId> levelOf) {
        List<ManagerRecord> members = state.managers().members();
        return 2
                        * members.stream()
                                .filter(member -> levelOf.applyAsInt(member.id()) > Migration.LEVEL)
                                .count()
                > members.size();
    }

    /** Whether the cluster was raised without this server, which has not registered since. */
    public static boolean hasMissedRaise(ClusterState state, RegisteredServer server) {
        return !Migration.isPending(state.level()) && server.version().contains(MARK);
    }

    /** Whether the shard's leader may be told to raise it to the cluster's level. */
    public static boolean mayRaise(ClusterState state, ManagedShard shard) {
        long missed = shard.record().voters().stream()
                .map(id -> state.servers().get(id))
                .filter(voter -> voter != null && hasMissedRaise(state, voter))
                .count();
        return !Migration.isPending(state.level())
                && 2 * missed < shard.record().voters().size();
    }

    /** What the raise of the cluster waits for, as a sentence; null if it has the level. */
    public static @Nullable String waitsFor(ClusterState state, ToIntFunction<ManagerId> levelOf) {
        if (!Migration.isPending(state.level())) {
            return null;
        }
        String wait = "The migration to feature level " + Migration.LEVEL + " is waiting for ";
        if (!hasMajority(state, levelOf)) {
            return wait + "a majority of the managers to run the new release.";
        }
        return state.managers().change() == null ? null : wait + "the change of the manager group to end.";
    }
}
