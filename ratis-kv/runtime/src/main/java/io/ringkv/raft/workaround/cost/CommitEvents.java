package io.ringkv.raft.workaround.cost;

import static io.ringkv.raft.workaround.RatisInternals.field;

import java.lang.reflect.Field;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;

/**
 * Spares a leader's commit thread the wake-up after the leader's own fsync, if no follower has acknowledged anything new
 * (Ratis: {@code SegmentedRaftLogWorker#postUpdateFlushedIndex}).
 *
 * <p>Invariant: an event is dropped only if Ratis would commit nothing when it handled the event at that instant. So no
 * commit is lost: the flush index is published before the followers' indexes are read here, and a follower's index is
 * published before its own event, which then sees both.
 *
 * <p><b>Locks.</b> On the log writer's thread it takes only the monitor of the configuration, whose holders wait for nothing
 * (Ratis: {@code ConfigurationManager}).
 */
final class CommitEvents {
    private static final Field EVENT = field(DivisionTuning.WRITER.getType(), "submitUpdateCommitEvent");

    private CommitEvents() {}

    static void install(RaftServer.Division division, Object writer) throws IllegalAccessException {
        Runnable event = (Runnable) EVENT.get(writer);
        Runnable filtered = () -> {
            long[] acknowledged = division.getInfo().getFollowerMatchIndices();
            if (acknowledged == null || mayCommit(division, acknowledged)) {
                event.run();
            }
        };
        EVENT.set(writer, filtered);
    }

    private static boolean mayCommit(RaftServer.Division division, long[] acknowledged) {
        RaftConfiguration configuration = division.getRaftConf();
        return !configuration.getPreviousPeers().isEmpty()
                || mayCommit(
                        configuration.getCurrentPeers().size(),
                        acknowledged,
                        division.getRaftLog().getLastCommittedIndex());
    }

    /** @param acknowledged by each follower, including one that is no voter yet */
    static boolean mayCommit(int voters, long[] acknowledged, long committed) {
        for (long index : acknowledged) {
            if (index > committed) {
                return true;
            }
        }
        // Ratis takes the majority of the followers for which it has an appender.
        return voters == 1 || acknowledged.length != voters - 1;
    }
}
