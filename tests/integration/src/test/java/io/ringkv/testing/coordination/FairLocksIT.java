package io.ringkv.testing.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.Bytes;
import io.ringkv.client.DistributedLock;
import io.ringkv.client.Expectation;
import io.ringkv.client.Lease;
import io.ringkv.client.LeaseId;
import io.ringkv.client.LeaseStatus;
import io.ringkv.client.Leases;
import io.ringkv.client.LockOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.Await;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

@RingKvTest(managers = 1, shards = 3)
class FairLocksIT {
    private static final LockOptions OPTIONS =
            LockOptions.defaults().withTtl(Duration.ofMinutes(5)).withTimeout(Await.DEADLINE);

    /** A waiter asks for its lease once it has a ticket. */
    private static CompletableFuture<DistributedLock> enqueue(RingKvClient client, Bytes name) {
        Leases leases = client.leases().withTimeout(Await.DEADLINE);
        List<LeaseId> before =
                leases.list().join().stream().map(LeaseStatus::id).toList();
        CompletableFuture<DistributedLock> waiter = client.lock(name, OPTIONS);
        Await.until(() -> leases.list().join().stream().anyMatch(lease -> !before.contains(lease.id())));
        return waiter;
    }

    @Test
    void waitersAreServedInOrderAndAFormerHolderGoesToTheBack(EmbeddedCluster cluster) {
        RingKvClient client = cluster.client();
        Bytes name = Bytes.utf8("ordered");
        DistributedLock holder = client.lock(name, OPTIONS).join();
        try (RingKvClient gone = cluster.newClient()) {
            assertThat(enqueue(gone, name)).isNotDone();
        }
        enqueue(client, name).cancel(false);
        Deque<CompletableFuture<DistributedLock>> waiters = new ArrayDeque<>();
        for (int i = 0; i < 8; i++) {
            waiters.add(enqueue(client, name));
        }

        for (int round = 0; !waiters.isEmpty(); round++) {
            holder.release().join();
            if (round < 8) {
                waiters.add(enqueue(client, name));
            }
            Await.until(() -> waiters.stream().anyMatch(CompletableFuture::isDone));
            assertThat(waiters.element()).isDone();
            holder = waiters.remove().join();
            assertThat(waiters).noneMatch(CompletableFuture::isDone);
        }
        holder.release().join();
    }

    @Test
    void aWaiterOutlastsALeaderChangeAndAHolderThatDoesNotQueue(EmbeddedCluster cluster) {
        RingKvClient client = cluster.client();
        Bytes name = Bytes.utf8("plain");
        WriteOptions patient = WriteOptions.defaults().withTimeout(Await.DEADLINE);
        client.compareAndSet(name, Expectation.absent(), name, patient).join();
        assertThatThrownBy(() -> client.lock(name, OPTIONS.withMaxWait(Duration.ofMillis(100)))
                        .join())
                .hasMessageContaining("KEY_EXISTS");
        CompletableFuture<DistributedLock> waiter = enqueue(client, name);

        cluster.kill(cluster.leaderOf(name));
        long released = client.delete(name, patient).join().revision();
        cluster.restoreAll();

        try (DistributedLock lock = waiter.join()) {
            assertThat(lock.token().value()).isGreaterThan(released);
        }
    }

    @Test
    void locksShareTheCallersLeaseAndStillExcludeEachOther(EmbeddedCluster cluster) {
        RingKvClient client = cluster.client();
        Bytes name = Bytes.utf8("shared");
        Lease lease =
                client.leases().withTimeout(Await.DEADLINE).open(OPTIONS.ttl()).join();
        LockOptions options = OPTIONS.withLease(lease);
        DistributedLock other = client.lock(Bytes.utf8("other"), options).join();
        AtomicInteger holders = new AtomicInteger();

        IntStream.range(0, 64)
                .mapToObj(i -> client.lock(name, options).thenCompose(lock -> {
                    assertThat(holders.incrementAndGet()).isOne();
                    return client.get(name).thenCompose(read -> {
                        holders.decrementAndGet();
                        return lock.release().thenApply(released -> lock);
                    });
                }))
                .toList()
                .forEach(released -> {
                    assertThat(released.join().isHeld()).isFalse();
                    assertThat(released.join().whenLost()).isDone();
                });

        assertThat(other.isHeld()).isTrue();
        assertThat(lease.revoke().join()).isTrue();
        assertThat(other.whenLost()).isDone();
        assertThatThrownBy(() -> other.release().join()).hasMessageContaining("LOCK_LOST");
        assertThatThrownBy(() -> client.lock(name, options).join()).hasMessageContaining("LEASE_ENDED");
    }
}
