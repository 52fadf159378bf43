package io.ringkv.server.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Await;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.process.rpc.ShardMapPublisher;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests where the agent gets the shard map from, and which map it trusts. */
class AgentShardMapTest extends AgentWithManagers {
    @Test
    void followsTheShardMapAndTheManagersItNames() {
        FakeManager first = manager(1);
        FakeManager second = manager(2);
        publish(1, first);
        agent(CLUSTER, first).start();
        Await.until("first map", () -> maps.current().isPresent());

        ShardMap newer = FakeManager.map(CLUSTER, 2, first, second);
        first.maps.publish(newer);
        Await.until("second map", () -> maps.current().orElseThrow().ringEpoch() == 2);
        first.close();
        second.maps.publish(FakeManager.map(CLUSTER, 3, second));

        Await.until(
                "third map, from elsewhere", () -> maps.current().orElseThrow().ringEpoch() == 3);
        Await.until("reports elsewhere", () -> !second.heartbeats.isEmpty());
    }

    /**
     * Guards against: servers that subscribed to each other while the managers were away exchange keepalives
     * indefinitely and never receive a newer map.
     */
    @Test
    void leavesASourceOfTheShardMapThatIsBehind() {
        // The skipped time must not make the source look idle, which is another reason to leave it.
        watchIdleMillis = Duration.ofDays(1).toMillis();
        FakeManager source = manager(1);
        FakeManager leader = manager(2);
        source.follow(leader);
        publish(1, source, leader);
        agent(CLUSTER, source, leader).start();
        Await.until("reports", () -> !leader.heartbeats.isEmpty());

        leader.maps.publish(FakeManager.map(CLUSTER, 5, source, leader));

        Await.until("the newer map", () -> {
            skippedNanos.addAndGet(Duration.ofMillis(50).toNanos());
            return maps.current().orElseThrow().ringEpoch() == 5;
        });
    }

    @Test
    void remembersTheMapOverARestartWithoutManagers() throws Exception {
        FakeManager manager = manager(1);
        publish(4, manager);
        ManagerAgent first = agent(CLUSTER, manager);
        first.start();
        Path file = directory.resolve("shardmap");
        Await.until(
                "stored",
                () -> Files.exists(file)
                        && new ShardMapFile(file)
                                        .read()
                                        .map(ShardMap::ringEpoch)
                                        .orElse(0L)
                                == 4);
        first.close();
        manager.close();

        maps = new ShardMapPublisher();
        agent(CLUSTER, manager).start();

        Await.until("known again", () -> maps.current().isPresent());
        assertThat(maps.current().orElseThrow().ringEpoch()).isEqualTo(4);
        assertThat(maps.current().orElseThrow().managers()).containsExactly(manager.record());
    }

    /** Guards against: a manager with an old map sends the server to managers that are long gone. */
    @Test
    void goesByTheNewestMapThatItKnows() throws Exception {
        FakeManager present = manager(1);
        FakeManager old = manager(2);
        FakeManager gone = manager(3);
        old.maps.publish(FakeManager.map(CLUSTER, 1, gone));
        old.follow(null);
        gone.close();
        present.close();
        new ShardMapFile(directory.resolve("shardmap")).write(FakeManager.map(CLUSTER, 5, present));

        agent(CLUSTER, old).start();
        Await.until("the old map is asked for", () -> old.mapQuestions.get() > 0);
        present.restart();

        Await.until("reports", () -> !present.heartbeats.isEmpty());
    }
}
