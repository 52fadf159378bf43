package io.ringkv.server.replica;

import static io.ringkv.server.replica.Hosts.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ServerId;
import io.ringkv.rpc.Instruction;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who leads a shard, and when another one does. */
class ReplicaLeadershipIT {
    @TempDir
    private Path root;

    private Hosts hosts;

    @BeforeEach
    void prepare() {
        hosts = new Hosts(root);
    }

    @AfterEach
    void stop() {
        hosts.close();
        assertThat(hosts.incidents).isEmpty();
    }

    @Test
    void handsAllLeadershipsAwayBeforeItStops() {
        hosts.startAll(3);
        for (int shard = 1; shard <= 3; shard++) {
            hosts.create(shard, 1, 2, 3);
            moveLeadership(shard, 1);
        }
        hosts.host(1).handLeadershipAway(5_000);
        for (int shard = 1; shard <= 3; shard++) {
            assertThat(Objects.requireNonNull(hosts.replica(1, shard))
                            .division()
                            .leader())
                    .as("host 1 leads shard %d", shard)
                    .isFalse();
        }
        hosts.stop(1);
        for (int shard = 1; shard <= 3; shard++) {
            hosts.put(shard, "a", "1");
        }
    }

    /** Guards against: nobody is answered while a large snapshot is written. */
    @Test
    void letsAnotherLeadWhileASnapshotHoldsItUp() {
        MemoryEngines[] engines = startWithOwnEngines();
        int first = hosts.numberOf(hosts.create(1, 1, 2, 3));

        engines[first].heldUp = true;

        await("another leader", () -> hosts.numberOf(hosts.awaitLeader(1)) != first);
        hosts.put(1, "a", "1");
    }

    @Test
    void onlyTheLeaderWaitsForItsMerges() {
        MemoryEngines[] engines = startWithOwnEngines();
        hosts.create(1, 1, 2, 3);
        hosts.put(1, "a", "1");
        hosts.stop(3);
        hosts.put(1, "b", "2");
        long committed = hosts.awaitLeader(1).division().commitIndex();
        engines[3].delayedEntries.set(0);

        hosts.start(3);

        await("the follower to catch up", () -> {
            HostedReplica follower = (HostedReplica) hosts.replica(3, 1);
            return follower != null && follower.appliedIndex() >= committed;
        });
        assertThat(engines[3].delayedEntries).hasValue(0);
        assertThat(engines[1].delayedEntries.get() + engines[2].delayedEntries.get())
                .isPositive();
    }

    private MemoryEngines[] startWithOwnEngines() {
        MemoryEngines[] engines = new MemoryEngines[4];
        for (int number = 1; number <= 3; number++) {
            engines[number] = new MemoryEngines();
            hosts.engines = engines[number];
            hosts.start(number);
        }
        return engines;
    }

    private void moveLeadership(int shard, int target) {
        await("shard " + shard + " to be led by " + target, () -> {
            int leading = hosts.numberOf(hosts.awaitLeader(shard));
            if (leading != target) {
                hosts.host(leading).obey(1, Hosts.transfer(shard, 1, target));
            }
            return leading == target;
        });
    }

    /** Guards against: two of three are there, and nobody may lead, as the one that was late has no entry yet. */
    @Test
    void letsTheVoteOfAFirstVoterCountThatWasLate() {
        hosts.startAll(3);
        Instruction creation = hosts.creation(1, 1, 2, 3);
        hosts.tell(1, 1, creation);
        hosts.tell(2, 1, creation);
        int leading = hosts.numberOf(hosts.awaitLeader(1));
        hosts.put(1, "a", "1");
        hosts.kill(3 - leading);
        await(
                "the leader to step down without a majority",
                () -> !Objects.requireNonNull(hosts.replica(leading, 1)).serving());

        hosts.tell(3, 1, creation);

        hosts.put(1, "b", "2");
        assertThat(hosts.read(leading, 1, "a")).isEqualTo("1");
    }

    @Test
    void stepsDownWhenAskedTo() {
        hosts.startAll(3);
        ShardReplica leader = hosts.create(1, 1, 2, 3);
        long term = leader.division().term();
        leader.stepDown("test");
        await("another term", () -> hosts.awaitLeader(1).division().term() > term);
        ServerId hint = hosts.awaitLeader(1).division().leaderHint();
        assertThat(hint).isNotNull();
    }
}
