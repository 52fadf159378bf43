package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.ibm.etcd.api.CompactionRequest;
import com.ibm.etcd.api.LeaseGrantRequest;
import com.ibm.etcd.api.LeaseGrantResponse;
import com.ibm.etcd.api.LeaseRevokeRequest;
import com.ibm.etcd.api.LockRequest;
import com.ibm.etcd.api.LockResponse;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.UnlockRequest;
import io.grpc.Status;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Whatever is delayed, fails or is compacted, a lock has one holder at a time, every waiter gets its turn, and no key
 * is left behind.
 */
@RingKvTest(servers = 1, managers = 1, shards = 1)
final class LockRacesIT {
    private static final class Contender {
        final long lease;
        final SimulatedPort.Call call;

        @Nullable
        ByteString key;

        boolean isRevoked;

        Contender(long lease, SimulatedPort.Call call) {
            this.lease = lease;
            this.call = call;
        }
    }

    private final List<Contender> contenders = new ArrayList<>();
    private int grants;

    @Test
    void holdersExcludeEachOtherAndWaitersThatFailLeaveTheQueue(EmbeddedCluster cluster) {
        for (int round = 0; round < 15 * SimulatedPort.TIMES; round++) {
            try (SimulatedPort port = new SimulatedPort(cluster)) {
                play(port, SimulatedPort.SEED + round);
            }
        }
        assertThat(grants).isGreaterThan(50);
    }

    private void play(SimulatedPort port, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        String name = "lock" + seed;
        long compacted = 0;
        for (int step = 0; step < 400; step++) {
            int choice = random.nextInt(100);
            Contender any = contenders.isEmpty() ? null : contenders.get(random.nextInt(contenders.size()));
            if (any == null || choice < 4) {
                long lease = port.ask(
                                "lease/grant",
                                LeaseGrantRequest.newBuilder().setTTL(9_999).build(),
                                LeaseGrantResponse.class)
                        .getID();
                contenders.add(new Contender(
                        lease,
                        port.start(
                                "lock/lock",
                                LockRequest.newBuilder()
                                        .setName(ByteString.copyFromUtf8(name))
                                        .setLease(lease)
                                        .build())));
            } else if (choice < 5 && any.key == null) {
                any.call.call.close();
                contenders.remove(any);
            } else if (choice < 6 && !any.isRevoked) {
                any.isRevoked = true;
                port.ask(
                        "lease/revoke",
                        LeaseRevokeRequest.newBuilder().setID(any.lease).build(),
                        Message.class);
            } else if (choice < 8) {
                long now = queue(port, name).getHeader().getRevision();
                if (now > compacted) {
                    compacted = now;
                    port.start(
                            "kv/compaction",
                            CompactionRequest.newBuilder().setRevision(now).build());
                }
            } else if (choice < 20) {
                unlock(port);
            } else {
                port.step(random);
            }
            collect(port, name, seed);
        }
        for (int round = 0; round < 100 && !contenders.isEmpty(); round++) {
            port.pass(Duration.ofSeconds(1));
            port.settle();
            collect(port, name, seed);
            unlock(port);
        }
        port.pass(Duration.ofSeconds(1));
        port.settle();
        assertThat(queue(port, name).getKvsList())
                .as("seed %d: keys left behind", seed)
                .isEmpty();
        assertThat(contenders).as("seed %d: waiters", seed).isEmpty();
    }

    /** Takes the results of the calls that have ended. */
    private void collect(SimulatedPort port, String name, long seed) {
        for (Contender each : List.copyOf(contenders)) {
            Status status = each.call.status;
            if (status != null && !status.isOk()) {
                contenders.remove(each);
            } else if (status != null && each.key == null) {
                grants++;
                each.key = ((LockResponse) each.call.take().get(0)).getKey();
                if (!each.isRevoked) {
                    assertThat(queue(port, name).getKvs(0).getKey())
                            .as("seed %d: the oldest key", seed)
                            .isEqualTo(each.key);
                }
            }
        }
        assertThat(contenders)
                .as("seed %d: holders", seed)
                .filteredOn(each -> each.key != null && !each.isRevoked)
                .hasSizeLessThan(2);
    }

    private void unlock(SimulatedPort port) {
        for (Contender each : List.copyOf(contenders)) {
            if (each.key != null) {
                contenders.remove(each);
                port.ask(
                        "lock/unlock",
                        UnlockRequest.newBuilder().setKey(each.key).build(),
                        Message.class);
            }
        }
    }

    private static RangeResponse queue(SimulatedPort port, String name) {
        String range = "key: '%s/' range_end: '%s0' sort_target: CREATE sort_order: ASCEND".formatted(name, name);
        return port.ask("kv/range", PortClient.parse(range, RangeRequest.class), RangeResponse.class);
    }
}
