package io.ringkv.testing.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.DistributedLock;
import io.ringkv.client.Election;
import io.ringkv.client.Lease;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchEvent;
import io.ringkv.client.WatchRequest;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.SourceTree;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Runs the examples of docs/guide/recipes.md. */
@RingKvTest(servers = 1, managers = 1, shards = 2)
final class RecipesIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    // region transfer
    static boolean transfer(BlockingRingKvClient client, String from, String to, long amount) {
        return client.transact(tx -> {
            long source = balance(tx.get(from));
            if (source < amount) {
                return false;
            }
            tx.put(from, Long.toString(source - amount));
            tx.put(to, Long.toString(balance(tx.get(to)) + amount));
            return true;
        });
    }

    static long balance(Optional<Bytes> value) {
        return value.map(bytes -> Long.parseLong(bytes.toUtf8())).orElse(0L);
    }
    // endregion

    // region discovery
    static Lease register(BlockingRingKvClient client, String instance, String address) {
        Lease lease = client.openLease(Duration.ofSeconds(15));
        client.put("services/web/" + instance, address, WriteOptions.defaults().withLease(lease.id()));
        return lease;
    }

    static List<String> discover(BlockingRingKvClient client) {
        return client.scan(ScanRequest.prefix("services/web/")).stream()
                .map(entry -> entry.value().toUtf8())
                .toList();
    }
    // endregion

    // region configuration
    static void follow(Watch watch, Consumer<Map<Bytes, Bytes>> apply) {
        Map<Bytes, Bytes> settings = new HashMap<>();
        for (WatchEvent event : watch) {
            if (event instanceof WatchEvent.Listed listed) {
                settings.put(listed.entry().key(), listed.entry().value());
                continue; // Synced follows the last one
            } else if (event instanceof WatchEvent.Put put) {
                settings.put(put.entry().key(), put.entry().value());
            } else if (event instanceof WatchEvent.Delete delete) {
                settings.remove(delete.key());
            } else if (event instanceof WatchEvent.HistoryGone) {
                return; // changes were missed: start a new watch
            }
            apply.accept(Map.copyOf(settings));
        }
    }

    static Watch watchSettings(BlockingRingKvClient client) {
        return client.watch(WatchRequest.prefix("config/").withListing());
    }
    // endregion

    // region election
    static void lead(RingKvClient client, String self) {
        Election election = client.election(Bytes.utf8("scheduler/leader"));
        try (DistributedLock leadership = election.campaign(Bytes.utf8(self)).join()) {
            client.blocking().transact(tx -> {
                tx.guard(leadership.token()); // LOCK_LOST if another client leads by now
                tx.put("scheduler/last-run", self);
                return null;
            });
        }
    }
    // endregion

    @Test
    void thePageShowsTheExamplesAsTheyAre() throws IOException {
        assertThat(CodeRegions.shownIn(SourceTree.path("docs/guide/recipes.md")))
                .containsExactlyElementsOf(CodeRegions.of("RecipesIT.java").values());
    }

    @Test
    void aTransferNeedsTheMoney(EmbeddedCluster cluster) {
        BlockingRingKvClient client = cluster.client().blocking();
        client.put("alice", "100");

        assertThat(List.of(transfer(client, "alice", "bob", 70), transfer(client, "alice", "bob", 70)))
                .containsExactly(true, false);
        assertThat(List.of(
                        balance(client.get("alice").value()),
                        balance(client.get("bob").value())))
                .containsExactly(30L, 70L);
    }

    @Test
    void anInstanceIsListedUntilItsLeaseEnds(EmbeddedCluster cluster) {
        BlockingRingKvClient client = cluster.client().blocking();
        Lease lease = register(client, "one", "10.0.0.1:80");
        assertThat(discover(client)).containsExactly("10.0.0.1:80");

        lease.close();

        EmbeddedCluster.await(TIMEOUT, () -> discover(client).isEmpty(), () -> "the instance to go");
    }

    @Test
    void settingsAreAppliedAtTheStartAndAfterEachChange(EmbeddedCluster cluster) {
        BlockingRingKvClient client = cluster.client().blocking();
        client.put("config/limit", "1");
        Watch watch = watchSettings(client);
        client.put("config/limit", "2");
        client.delete("config/limit");
        List<String> applied = new ArrayList<>();

        follow(watch, settings -> {
            applied.add(settings.toString());
            if (settings.isEmpty()) {
                watch.close();
            }
        });

        assertThat(applied).containsExactly("{config/limit=1}", "{config/limit=2}", "{}");
    }

    @Test
    void leadersFollowEachOther(EmbeddedCluster cluster) {
        lead(cluster.client(), "first");
        lead(cluster.client(), "second");

        assertThat(cluster.client().blocking().get("scheduler/last-run").value())
                .contains(Bytes.utf8("second"));
    }
}
