package io.ringkv.testing.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.DistributedLock;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.KeyValue;
import io.ringkv.client.Lease;
import io.ringkv.client.LeaseId;
import io.ringkv.client.LeaseStatus;
import io.ringkv.client.Leases;
import io.ringkv.client.LockOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.WriteOptions;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

@RingKvTest(managers = 1, shards = 3)
class LeasesIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final WriteOptions PATIENT = WriteOptions.defaults().withTimeout(TIMEOUT);
    private static final LockOptions LONG_LOCK = LockOptions.defaults().withTtl(Duration.ofMinutes(5));

    private static long count(BlockingRingKvClient client, String prefix) {
        return client.scan(ScanRequest.prefix(prefix).withTimeout(TIMEOUT)).stream()
                .count();
    }

    private static void awaitGone(BlockingRingKvClient client, String prefix) {
        EmbeddedCluster.await(TIMEOUT, () -> count(client, prefix) == 0, () -> "the deletion of " + prefix);
    }

    @Test
    void keysOnAllShardsLiveAsLongAsTheirLease(EmbeddedCluster cluster) {
        RingKvClient client = cluster.client();
        LeaseId lease = client.leases().grant(Duration.ofMinutes(5)).join();
        IntStream.range(0, 1000)
                .mapToObj(i -> client.put("leased" + i, "v", PATIENT.withLease(lease)))
                .toList()
                .forEach(CompletableFuture::join);

        KeyExpiry expiry = client.blocking().expiry(Bytes.utf8("leased0")).orElseThrow();
        assertThat(expiry.lease()).contains(LeaseId.parse(lease.toString()));
        assertThat(expiry.remaining().orElseThrow()).isBetween(Duration.ofMinutes(3), Duration.ofMinutes(5));
        assertThat(client.leases().list().join()).extracting(LeaseStatus::id).contains(lease);
        assertThat(count(client.blocking(), "leased")).isEqualTo(1000);

        assertThat(client.leases().revoke(lease).join()).isTrue();

        awaitGone(client.blocking(), "leased");
        assertThat(client.leases().revoke(lease).join()).isFalse();
        assertThatThrownBy(() -> client.leases().renew(lease).join()).hasMessageContaining("LEASE_ENDED");
    }

    @Test
    void aTtlSurvivesARestartOfAllServersAndAPlainPutRemovesIt(EmbeddedCluster cluster) {
        BlockingRingKvClient client = cluster.client().blocking();
        WriteOptions once = PATIENT.withTtl(Duration.ofHours(1)).withIdempotencyKey(Bytes.utf8("once"));
        assertThat(client.put("ttl/long", "v", once)).isEqualTo(client.put("ttl/long", "v", once));
        client.put("ttl/plain", "v", PATIENT.withTtl(Duration.ofHours(1)));
        client.put("ttl/plain", "v", PATIENT);
        client.put("ttl/short", "v", PATIENT.withTtl(Duration.ofSeconds(2)));

        cluster.runningServers().forEach(cluster::stop);
        cluster.restoreAll();

        awaitGone(client, "ttl/short");
        assertThat(client.expiry(Bytes.utf8("ttl/long"))
                        .flatMap(KeyExpiry::remaining)
                        .orElseThrow())
                .isBetween(Duration.ofMinutes(50), Duration.ofHours(1));
        assertThat(client.expiry(Bytes.utf8("ttl/plain")))
                .contains(new KeyExpiry(Optional.empty(), Optional.empty(), Optional.empty()));
        assertThat(client.expiry(Bytes.utf8("ttl/short"))).isEmpty();
    }

    @Test
    void aClientRenewsItsLeaseUntilItIsClosed(EmbeddedCluster cluster) {
        Leases leases = cluster.client().leases();
        Lease lease;
        try (RingKvClient holder = cluster.newClient()) {
            lease = holder.blocking().openLease(Duration.ofSeconds(9));
            AtomicLong lowest = new AtomicLong(Long.MAX_VALUE);
            EmbeddedCluster.await(
                    TIMEOUT,
                    () -> {
                        long remaining = leases.find(lease.id())
                                .join()
                                .orElseThrow()
                                .remaining()
                                .toMillis();
                        return remaining > lowest.getAndAccumulate(remaining, Math::min);
                    },
                    () -> "a renewal");
            assertThat(lease.isAlive()).isTrue();
        }

        lease.whenEnded().join();
        assertThat(lease.isAlive()).isFalse();
    }

    @Test
    void aSuccessorGetsAHigherTokenAndTheFormerHolderIsFenced(EmbeddedCluster cluster) {
        RingKvClient client = cluster.client();
        Bytes name = Bytes.utf8("lock");
        DistributedLock first = client.blocking().lock(name, LONG_LOCK);
        CompletableFuture<DistributedLock> cancelled = client.lock(name, LONG_LOCK);
        CompletableFuture<DistributedLock> waiter = client.lock(name, LONG_LOCK.withValue(Bytes.utf8("second")));
        assertThatThrownBy(() -> client.blocking().lock(name, LONG_LOCK.withMaxWait(Duration.ZERO)))
                .hasMessageContaining("KEY_EXISTS");
        first.setValue(Bytes.utf8("first")).join();
        cancelled.cancel(false);

        // To the cluster this is a holder that was paused beyond its lease.
        client.leases().revoke(first.lease().id()).join();

        try (DistributedLock second = waiter.join()) {
            assertThat(second.token().value()).isGreaterThan(first.token().value());
            for (int i = 0; i < 6; i++) {
                String key = "guarded" + i;
                client.transact(
                                tx -> tx.guard(second.token())
                                        .put(key, "second")
                                        .get(key),
                                PATIENT)
                        .join();
                assertThatThrownBy(() -> client.transact(
                                        tx -> tx.guard(first.token())
                                                .put(key, "first")
                                                .get(key),
                                        PATIENT)
                                .join())
                        .hasMessageContaining("LOCK_LOST");
                assertThat(client.get(key).join().value()).contains(Bytes.utf8("second"));
            }
            assertThatThrownBy(() -> first.release().join()).hasMessageContaining("LOCK_LOST");
            assertThat(client.election(name).leader().join().map(KeyValue::value))
                    .contains(Bytes.utf8("second"));
        }
        awaitGone(client.blocking(), "lock");
    }
}
