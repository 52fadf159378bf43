package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.Event;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.LeaseGrantRequest;
import com.ibm.etcd.api.LeaseGrpc;
import com.ibm.etcd.api.LeaseRevokeRequest;
import com.ibm.etcd.api.LeaseStatus;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.WatchResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.ringkv.cli.Main;
import io.ringkv.common.Rotation;
import io.ringkv.common.Seeds;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.process.CommandRun;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Seeded histories on a real etcd, while the process that mirrors it and the nodes are killed. */
@Tag("soak")
final class MirrorHistoriesIT {
    private static final int REQUESTS_PER_ROUND = 300;

    private final Path directory;

    MirrorHistoriesIT(@TempDir Path directory) {
        this.directory = directory;
    }

    /** Puts keys, of which every second one gets the lease. */
    static void fill(PortClient port, String prefix, int keys, long lease) {
        for (int from = 0; from < keys; from += 100) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            IntStream.range(from, from + 100)
                    .forEach(key -> txn.addSuccessBuilder()
                            .getRequestPutBuilder()
                            .setKey(ByteString.copyFromUtf8(prefix + key))
                            .setLease(key % 2 == 0 ? lease : 0));
            port.call(KVGrpc.getTxnMethod(), txn.build());
        }
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void keysRevisionsLeasesAndEventsStayEqual() throws Exception {
        long seed = Seeds.exactly(1)[0];
        SplittableRandom random = new SplittableRandom(seed);
        try (EtcdProcess etcd = new EtcdProcess(directory.resolve("etcd"));
                PortClient source = new PortClient(etcd.address, Optional.empty());
                EmbeddedCluster cluster = EmbeddedCluster.start(
                        EmbeddedClusterOptions.ofNodes(3).withShards(1).withServerSetting("etcd.port", "0"))) {
            RandomRequests requests = new RandomRequests(seed, () -> revisionOf(source));
            CommandRun mirror = start(cluster, etcd);
            try {
                long checked = 1;
                for (int round = 0; round < Rotation.rounds(8, 4); round++) {
                    int killAt = random.nextInt(REQUESTS_PER_ROUND);
                    String node = cluster.runningServers().get(random.nextInt(3));
                    // In these rounds, the source compacts what the dead mirror has yet to apply.
                    boolean overtakes = round % 4 == 2;
                    source.ask(
                            KVGrpc.getPutMethod(),
                            "key: 'short' lease: "
                                    + source.ask(LeaseGrpc.getLeaseGrantMethod(), "TTL: 2")
                                            .getID());
                    for (int request = 0; request < REQUESTS_PER_ROUND; request++) {
                        send(source, requests.next());
                        if (request == killAt) {
                            deleteMany(source, random, round % 2 == 0 ? mirror::close : () -> cluster.kill(node));
                        }
                    }
                    if (overtakes) {
                        checked = source.put("compacted", "here");
                        source.ask(KVGrpc.getCompactMethod(), "revision: " + checked);
                    }
                    if (round % 2 == 0) {
                        mirror.exitCode();
                        if (overtakes) {
                            // If etcd has deleted the mirror's latest keys, nothing shows that it has not gone back.
                            assertThat(command(
                                            cluster, 0, "keyspace mirror --accept-source --from-etcd " + etcd.address))
                                    .contains("is copied again");
                        }
                        mirror = start(cluster, etcd);
                    } else {
                        cluster.restart(node);
                    }
                    CommandRun running = mirror;
                    EmbeddedCluster.await(
                            PortClient.WAIT,
                            () -> isLevel(source, RunningMirror.describe(cluster, "default")),
                            running::said);
                    long from = overtakes
                            ? RunningMirror.describe(cluster, "default").getCompacted()
                            : checked;
                    checked = assertEqual(source, cluster, from);
                    assertThat(mirror.said()).doesNotContain("is copied again");
                    if (!overtakes) {
                        source.ask(KVGrpc.getCompactMethod(), "revision: " + checked);
                    }
                }
                command(cluster, 0, "keyspace promote");
                assertThat(mirror.exitCode()).as(mirror.said()).isZero();
            } finally {
                mirror.close();
            }
        }
    }

    private CommandRun start(EmbeddedCluster cluster, EtcdProcess etcd) {
        CommandRun run = CommandRun.start(
                directory,
                Map.of("RINGKV_ENDPOINTS", cluster.endpoints()),
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Xmx256m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        "keyspace",
                        "mirror",
                        "--from-etcd",
                        etcd.address));
        try {
            EmbeddedCluster.await(
                    PortClient.WAIT, () -> run.said().matches("(?s).*(follows|continues|copied again).*"), run::said);
        } catch (RuntimeException | AssertionError e) {
            run.close();
            throw e;
        }
        return run;
    }

    /** The fault strikes while the mirror is busy with the keys. */
    private static void deleteMany(PortClient source, SplittableRandom random, Runnable fault) {
        long lease = source.ask(LeaseGrpc.getLeaseGrantMethod(), "TTL: 600").getID();
        fill(source, "many/", 10_000, lease);
        source.ask(LeaseGrpc.getLeaseRevokeMethod(), "ID: " + lease);
        fault.run();
        source.ask(
                KVGrpc.getDeleteRangeMethod(),
                "key: 'many/" + (random.nextBoolean() ? "" : "2") + "' range_end: 'many0'");
    }

    private static void send(PortClient source, Message request) {
        try {
            if (request instanceof PutRequest put) {
                source.call(KVGrpc.getPutMethod(), put);
            } else if (request instanceof DeleteRangeRequest delete) {
                source.call(KVGrpc.getDeleteRangeMethod(), delete);
            } else if (request instanceof TxnRequest txn) {
                source.call(KVGrpc.getTxnMethod(), txn);
            } else if (request instanceof LeaseGrantRequest grant) {
                source.call(LeaseGrpc.getLeaseGrantMethod(), grant);
            } else if (request instanceof LeaseRevokeRequest revoke) {
                source.call(LeaseGrpc.getLeaseRevokeMethod(), revoke);
            }
        } catch (StatusRuntimeException invalid) {
            assertThat(invalid.getStatus().getCode()).isNotIn(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED);
        }
    }

    private static long revisionOf(PortClient port) {
        return port.ask(KVGrpc.getRangeMethod(), "key: 'short' serializable: true")
                .getHeader()
                .getRevision();
    }

    /** Whether the short lease has expired, so that the source stands still, and the mirror has caught up. */
    private static boolean isLevel(PortClient source, KeyspaceRecord mirror) {
        return leasesOf(source).values().stream().allMatch(ttl -> ttl > 2)
                && mirror.getState() == KeyspaceRecord.State.OPEN
                && mirror.getRevision() == revisionOf(source);
    }

    private static Map<Long, Long> leasesOf(PortClient port) {
        return port.ask(LeaseGrpc.getLeaseLeasesMethod(), "").getLeasesList().stream()
                .collect(Collectors.toMap(
                        LeaseStatus::getID,
                        lease -> port.ask(LeaseGrpc.getLeaseTimeToLiveMethod(), "ID: " + lease.getID())
                                .getGrantedTTL()));
    }

    /** Returns the revision. */
    private static long assertEqual(PortClient source, EmbeddedCluster cluster, long after) throws Exception {
        try (PortClient mirror =
                new PortClient(cluster, cluster.runningServers().get(0), "etcd")) {
            long revision = source.put("last", "of the round");
            EmbeddedCluster.await(
                    PortClient.WAIT,
                    () -> revisionOf(mirror) == revision && leasesOf(mirror).equals(leasesOf(source)),
                    () -> "the leases " + leasesOf(source) + " in place of " + leasesOf(mirror));
            for (long at : List.of(after, (after + revision) / 2, revision)) {
                String all = "key: '\\0' range_end: '\\0' serializable: true revision: " + at;
                assertThat(mirror.ask(KVGrpc.getRangeMethod(), all).getKvsList())
                        .isEqualTo(source.ask(KVGrpc.getRangeMethod(), all).getKvsList());
            }
            List<Event> events = eventsOf(source, after, revision);
            assertThat(eventsOf(mirror, after, revision)).isEqualTo(events);
            System.out.println(events.size() + " events are equal up to revision " + revision);
            return revision;
        }
    }

    private static List<Event> eventsOf(PortClient port, long after, long last) throws Exception {
        var watch = port.watchInFragments("key: '\\0' range_end: '\\0' prev_kv: true start_revision: " + (after + 1));
        List<Event> events = new ArrayList<>();
        while (events.isEmpty() || events.get(events.size() - 1).getKv().getModRevision() < last) {
            WatchResponse reply = watch.read();
            assertThat(reply.getCanceled()).as("%s", reply).isFalse();
            events.addAll(reply.getEventsList());
        }
        watch.cancel("all events are read", null);
        return events;
    }
}
