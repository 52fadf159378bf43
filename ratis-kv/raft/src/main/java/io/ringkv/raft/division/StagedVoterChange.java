package io.ringkv.raft.division;

import io.ringkv.raft.replication.Replicator;
import io.ringkv.raft.workaround.RatisInternals;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LeaderState;

/**
 * Aborts a voter change whose new member is still catching up, because Ratis refuses to transfer leadership until then
 * (Ratis: {@code RaftServerImpl#transferLeadershipAsync}), and copying a snapshot can take minutes.
 *
 * <p>Such a change is not in the log yet, so the voters stay as they are. Ratis takes the same step under the same
 * monitor when the new member stops answering (Ratis: {@code LeaderStateImpl#checkStaging}).
 */
public final class StagedVoterChange {
    private static final Class<?> LEADER = RatisInternals.type("org.apache.ratis.server.impl.LeaderStateImpl");
    private static final Class<?> PROGRESS = RatisInternals.type(LEADER.getName() + "$BootStrapProgress");

    private static final Field STAGING = RatisInternals.field(LEADER, "stagingState");
    private static final Method FAIL = RatisInternals.method(STAGING.getType(), "fail", PROGRESS);

    private StagedVoterChange() {}

    /** Fails the staged change of a leader. Does nothing if the division does not lead or has no such change. */
    public static void abort(RaftServer.Division division, Replicator replicator) {
        synchronized (division) {
            try {
                LeaderState leader = replicator.leaderState(division);
                Object staging = leader == null ? null : STAGING.get(leader);
                if (staging != null) {
                    // Ratis uses the argument only for the text of its exception.
                    FAIL.invoke(staging, (Object) null);
                }
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("Ratis did not abort the staged voter change", e);
            }
        }
    }
}
