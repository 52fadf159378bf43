package io.ringkv.testing.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.DistributedLock;
import io.ringkv.client.LockOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.Await;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.time.Duration;
import org.junit.jupiter.api.Test;

@RingKvTest(servers = 1, managers = 1, shards = 2)
class RevokedLockIT {
    @Test
    void aUserWhoLosesTheRightToALockLosesItBeforeTheSuccessorGetsIt(EmbeddedCluster cluster) {
        cluster.enableAuthentication();
        LockOptions options =
                LockOptions.defaults().withTtl(Duration.ofSeconds(9)).withTimeout(Await.DEADLINE);
        Bytes name = Bytes.utf8("job/lock");
        try (RingKvClient worker = cluster.newClient(cluster.addUser("worker", "job/"));
                RingKvClient other = cluster.newClient(cluster.addUser("other", "job/"))) {
            DistributedLock lost = worker.lock(name, options).join();
            DistributedLock kept = other.lock(Bytes.utf8("job/other"), options.withTtl(Duration.ofHours(1)))
                    .join();

            // Its user never had the right to this key, and so loses none.
            cluster.client()
                    .put(
                            "foreign",
                            "v",
                            WriteOptions.defaults()
                                    .withTimeout(Await.DEADLINE)
                                    .withLease(kept.lease().id()))
                    .join();

            cluster.client()
                    .admin()
                    .change(
                            ChangeRequest.newBuilder()
                                    .setChangeAccess(AccessChange.newBuilder()
                                            .setName("worker")
                                            .setRevokeRole("worker"))
                                    .build(),
                            Await.DEADLINE)
                    .join();

            other.lock(name, options.withMaxWait(Await.DEADLINE)).join();
            assertThat(lost.isHeld()).isFalse();
            assertThat(other.leases().renew(kept.lease().id()).join()).hasHours(1);
        }
    }
}
