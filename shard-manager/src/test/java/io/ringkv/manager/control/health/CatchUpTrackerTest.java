package io.ringkv.manager.control.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Ring;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.rpc.ReplicaReport;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CatchUpTrackerTest {

    private static final long GRACE_PERIOD = 3_000;
    private static final ServerId LEADER = Clusters.server(1);
    private static final ServerId FOLLOWER = Clusters.server(2);

    private final Ring.Arc arc = Ring.equalArcs(1).arcs().get(0);
    private final ManagedShard shard =
            Clusters.shard(arc.shard(), arc.range(), List.of(LEADER, FOLLOWER, Clusters.server(3)));
    private final CatchUpTracker catchUp = new CatchUpTracker(GRACE_PERIOD);
    private long nowMillis;

    @Test
    void countsNoReplicaBeforeTheLeaderHasReported() {
        follower(1, 100);
        assertThat(isDone(FOLLOWER)).isFalse();

        leader(4, 100);

        assertThat(isDone(FOLLOWER)).isTrue();
        assertThat(isDone(LEADER)).isTrue();
        assertThat(isDone(Clusters.server(3))).as("has not reported").isFalse();
    }

    @Test
    void waitsForOneThatCameBackUntilItHasWhatWasWrittenMeanwhile() {
        leader(4, 100);
        follower(1, 100);
        leader(4, 100);
        assertThat(isDone(FOLLOWER)).isTrue();

        follower(2, 100);
        assertThat(isDone(FOLLOWER))
                .as("what the leader said before it came back says nothing")
                .isFalse();
        leader(4, 900);
        follower(2, 899);
        assertThat(isDone(FOLLOWER)).isFalse();
        follower(2, 900);
        assertThat(isDone(FOLLOWER)).isTrue();
    }

    @Test
    void countsOneThatIsLessThanAReportBehindAsWritesGoOn() {
        follower(1, 0);
        leader(4, 100);
        follower(1, 90);
        assertThat(isDone(FOLLOWER)).isFalse();

        leader(4, 200);
        follower(1, 199);

        assertThat(isDone(FOLLOWER)).isTrue();
    }

    @Test
    void toleratesLagOnlyForTheGracePeriod() {
        follower(1, 100);
        leader(4, 100);

        leader(4, 1_000);
        follower(1, 100);
        assertThat(isDone(FOLLOWER)).isTrue();
        pass(2 * GRACE_PERIOD);
        follower(1, 999);
        assertThat(isDone(FOLLOWER)).isFalse();

        follower(1, 1_000);
        assertThat(isDone(FOLLOWER)).isTrue();
    }

    @Test
    void forgetsOneThatFailsOrIsNotReportedOrLostWhatItHad() {
        for (ReplicaReport trouble : List.of(
                running(100).setFailure("checksum").build(),
                running(100).setLifeCycle("CLOSED").build(),
                running(3).build())) {
            follower(1, 100);
            leader(4, 100);
            assertThat(isDone(FOLLOWER)).isTrue();

            catchUp.reported(FOLLOWER, 1, shard, trouble);
            assertThat(isDone(FOLLOWER)).as("%s", trouble).isFalse();
        }
        follower(1, 100);
        leader(4, 100);
        catchUp.reported(FOLLOWER, 1, shard, null);
        assertThat(isDone(FOLLOWER)).isFalse();
    }

    @Test
    void doesNotBelieveALeaderThatWasDeposed() {
        leader(5, 500);
        follower(1, 100);

        catchUp.reported(
                Clusters.server(3),
                1,
                shard,
                running(100).setLeaderReady(true).setTerm(4).setCommitIndex(100).build());

        assertThat(isDone(FOLLOWER)).isFalse();
    }

    @Test
    void followsALeaderThatLacksEntriesAfterARestore() {
        for (long termAfterwards : new long[] {6, 4}) {
            leader(5, 500);
            pass(2 * GRACE_PERIOD);

            follower(2, 100);
            leader(termAfterwards, 100);
            follower(2, 100);

            assertThat(List.of(LEADER, FOLLOWER)).as("term %d", termAfterwards).allMatch(this::isDone);
            catchUp.retain(Set.of());
        }
    }

    @Test
    void measuresLagFromTheFirstReportOfAnEntryThatTheReplicaStillLacks() {
        follower(1, 100);
        leader(4, 100);
        pass(5_000);
        assertThat(catchUp.laggingMillis(FOLLOWER, shard)).isEmpty();

        leader(4, 200);
        pass(1_000);
        follower(1, 200);
        leader(4, 300);
        pass(2_000);
        follower(2, 250);
        leader(4, 400);
        pass(500);
        assertThat(catchUp.laggingMillis(FOLLOWER, shard)).hasValue(2_500);
        assertThat(catchUp.laggingMillis(Clusters.server(3), shard))
                .as("has never reported")
                .hasValue(8_500);

        follower(2, 400);
        leader(4, 400);
        assertThat(catchUp.laggingMillis(FOLLOWER, shard)).isEmpty();
    }

    @Test
    void forgetsShardsThatAreGone() {
        follower(1, 100);
        leader(4, 100);

        catchUp.retain(Set.of(shard.record().id()));
        assertThat(isDone(FOLLOWER)).isTrue();
        catchUp.retain(Set.of(new ShardId(77)));
        assertThat(isDone(FOLLOWER)).isFalse();
    }

    /**
     * Compares the tracker with a model: the log grows, a follower leaves, returns and applies at its own pace, and
     * reports arrive in any order. No replica counts before it has everything that was committed when it came up, and
     * once writes stop all replicas count.
     */
    @Test
    void neverCountsOneThatLacksWhatItMissed() {
        for (long seed = 1; seed <= 300; seed++) {
            new Truth(seed).run();
        }
    }

    private final class Truth {

        private final long seed;
        private final Random random;
        private final CatchUpTracker judged = new CatchUpTracker(GRACE_PERIOD);
        private long committed = 1;
        private long applied;
        private long bootId = 1;
        private long missed = 1;
        private boolean isUp = true;

        Truth(long seed) {
            this.seed = seed;
            this.random = new Random(seed);
        }

        void run() {
            long now = 0;
            for (int step = 0; step < 400; step++) {
                now += random.nextInt(400);
                act();
                judged.tick(now);
                if (judged.isDone(FOLLOWER, shard)) {
                    assertThat(applied).as("seed %d, step %d", seed, step).isGreaterThanOrEqualTo(missed);
                }
            }
            isUp = true;
            applied = committed;
            reportFollower();
            reportLeader();
            assertThat(judged.isDone(FOLLOWER, shard)).as("seed %d", seed).isTrue();
        }

        private void act() {
            switch (random.nextInt(6)) {
                case 0 -> committed += random.nextInt(50);
                case 1, 2 -> applied = isUp ? Math.min(committed, applied + random.nextInt(40)) : applied;
                case 3 -> reportFollower();
                case 4 -> reportLeader();
                default -> restart();
            }
        }

        private void restart() {
            if (random.nextInt(4) > 0) {
                return;
            }
            isUp = !isUp;
            if (isUp) {
                bootId++;
                missed = committed;
                // The tracker cannot know that it is back before its first report.
                reportFollower();
            } else {
                // From now on the server counts as unresponsive.
                missed = 0;
            }
        }

        private void reportFollower() {
            if (isUp) {
                judged.reported(FOLLOWER, bootId, shard, running(applied).build());
            }
        }

        private void reportLeader() {
            judged.reported(LEADER, 1, shard, leading(4, committed));
        }
    }

    private void leader(long term, long commitIndex) {
        catchUp.reported(LEADER, 1, shard, leading(term, commitIndex));
    }

    private void follower(long bootId, long appliedIndex) {
        catchUp.reported(FOLLOWER, bootId, shard, running(appliedIndex).build());
    }

    private static ReplicaReport leading(long term, long commitIndex) {
        return running(commitIndex)
                .setLeaderReady(true)
                .setTerm(term)
                .setCommitIndex(commitIndex)
                .build();
    }

    private static ReplicaReport.Builder running(long appliedIndex) {
        return ReplicaReport.newBuilder().setLifeCycle("RUNNING").setAppliedIndex(appliedIndex);
    }

    private void pass(long millis) {
        long end = nowMillis + millis;
        while (nowMillis < end) {
            nowMillis += 500;
            catchUp.tick(nowMillis);
        }
    }

    private boolean isDone(ServerId server) {
        return catchUp.isDone(server, shard);
    }
}
