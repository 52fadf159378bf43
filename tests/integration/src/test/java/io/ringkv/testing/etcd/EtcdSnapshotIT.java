package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.EtcdProcess.contentOf;
import static io.ringkv.testing.etcd.EtcdProcess.etcdctl;
import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.ibm.etcd.api.AlarmMember;
import com.ibm.etcd.api.AlarmType;
import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.CompactionRequest;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.HashKVResponse;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.LeaseGrantRequest;
import com.ibm.etcd.api.LeaseGrpc;
import com.ibm.etcd.api.LeaseStatus;
import com.ibm.etcd.api.MaintenanceGrpc;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.TxnRequest;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.snapshot.SnapshotWriter;
import io.ringkv.mirror.etcd.SnapshotSource;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.User;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Snapshots to and from a real etcd, hashes and alarms. Each test has keyspaces of its own. */
@Tag("system")
@RingKvTest(
        servers = 1,
        managers = 1,
        shards = 1,
        settings = {"etcd.port=0", "etcd.keyspace-ports=moved=0,stopped=0,live=0,again=0,hashed=0,full=0,skipped=0"})
final class EtcdSnapshotIT {
    private final EmbeddedCluster cluster;
    private final Path directory;

    EtcdSnapshotIT(EmbeddedCluster cluster, @TempDir Path directory) {
        this.cluster = cluster;
        this.directory = directory;
    }

    @Test
    void keysRevisionsAndLeasesSurviveTheWayFromEtcdAndBack() throws Exception {
        try (PortClient moved = new PortClient(cluster, "s1", "etcd-moved");
                PortClient stopped = new PortClient(cluster, "s1", "etcd-stopped")) {
            List<Object> original;
            try (EtcdProcess etcd = new EtcdProcess(directory.resolve("first"))) {
                fill(etcd.address);
                original = contentOf(directory, etcd.address);
                etcdctl(directory, etcd.address, "snapshot save " + directory.resolve("in.db"));
                command(cluster, 0, "keyspace import live --from-etcd " + etcd.address);
                etcd.stop();
            }
            assertDamageChangesNothing(Files.readAllBytes(directory.resolve("in.db")));
            assertThat(command(cluster, 0, "keyspace import moved --from-snapshot " + directory.resolve("in.db")))
                    .contains("imported and verified.");
            assertThat(command(
                            cluster,
                            0,
                            "keyspace import stopped --from-snapshot " + directory.resolve("first/member/snap/db")))
                    .contains("has no checksum");
            assertThat(contentOf(directory, moved.address)).isEqualTo(original);
            assertThat(contentOf(directory, stopped.address)).isEqualTo(original);
            assertThat(moved.ask(LeaseGrpc.getLeaseTimeToLiveMethod(), "ID: -5").getGrantedTTL())
                    .isEqualTo(9_000);

            moved.ask(AuthGrpc.getUserAddMethod(), "name: 'app' password: 'secret'");
            etcdctl(directory, moved.address, "snapshot save " + directory.resolve("again.db"));
            command(cluster, 0, "keyspace import again --with-users --from-snapshot " + directory.resolve("again.db"));
            assertThat(command(cluster, 0, "user list")).contains("again/app");
            for (String keyspace : List.of("moved", "stopped", "live", "again")) {
                try (PortClient port = new PortClient(cluster, "s1", "etcd-" + keyspace)) {
                    assertThat(port.watch("key: 'k' range_end: 'l' prev_kv: true start_revision: " + original.get(0))
                                    .read()
                                    .getEventsList())
                            .as(keyspace)
                            .map(event -> event.getType() + " "
                                    + event.getKv().getKey().toStringUtf8())
                            .containsExactly("DELETE k/3/5");
                }
            }

            // These exceed what the server sorts in memory.
            for (int i = 0; i < 7; i++) {
                moved.put("large/" + (9 - i), "x".repeat(1_400_000));
            }
            moved.ask(KVGrpc.getDeleteRangeMethod(), "key: 'k/1/1'");
            assertEtcdServesASnapshotOf(moved, "second");
        }
    }

    @Test
    void etcdServesTheSnapshotOfAnEmptyKeyspaceWhichJsonDeliversToo() throws Exception {
        try (PortClient port = new PortClient(cluster, "s1", "etcd")) {
            assertEtcdServesASnapshotOf(port, "empty");

            ByteArrayOutputStream file = new ByteArrayOutputStream();
            port.post("/v3/maintenance/snapshot", "{}")
                    .body()
                    .map(line -> JsonParser.parseString(line).getAsJsonObject().getAsJsonObject("result"))
                    .forEach(reply -> file.writeBytes(
                            Base64.getDecoder().decode(reply.get("blob").getAsString())));
            assertThat(directory.resolve("empty.db")).hasBinaryContent(file.toByteArray());
        }
    }

    @Test
    void aWatchFromARevisionWhoseEventsAreMissingIsCancelledAndOneFromTheNextListIsNot() throws Exception {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (SnapshotWriter writer = new SnapshotWriter(
                9, new SortedSpool(new SortedSpool.Disk(directory, more -> true), SortedSpool.RUN_BYTES))) {
            bytes.write(writer.write(AccessRules.getDefaultInstance(), size -> bytes));
        }
        Path file = Files.write(directory.resolve("skipped.db"), bytes.toByteArray());
        assertThat(command(cluster, 0, "keyspace import skipped --from-snapshot " + file))
                .contains("one higher");

        try (PortClient port = new PortClient(cluster, "s1", "etcd-skipped")) {
            assertThat(port.watch("key: 'k' start_revision: 9").read().getCompactRevision())
                    .isEqualTo(10);
            var watch = port.watch(
                    "key: 'k' start_revision: " + port.all().getHeader().getRevision());
            assertThat(port.put("k", ""))
                    .isEqualTo(watch.read().getEvents(0).getKv().getModRevision());
        }
    }

    @Test
    void readsEveryShapeOfFileThatEtcdWrites() throws Exception {
        try (EtcdProcess etcd = new EtcdProcess(directory.resolve("shapes"));
                PortClient port = new PortClient(etcd.address, Optional.empty())) {
            assertReadsASnapshotOf(port, "empty");
            // A bucket leaves its parent's page at about 11 users, and needs a branch page at about 45.
            for (int i = 1; i <= 120; i++) {
                port.ask(AuthGrpc.getRoleAddMethod(), "name: 'role%d'".formatted(i));
                port.ask(
                        AuthGrpc.getRoleGrantPermissionMethod(),
                        "name: 'role%d' perm { key: '%s' }".formatted(i, "p".repeat(i % 20 == 0 ? 4_000 : i)));
                port.ask(AuthGrpc.getUserAddMethod(), "name: 'user%d' password: 'secret'".formatted(i));
                port.ask(AuthGrpc.getUserGrantRoleMethod(), "user: 'user%d' role: 'role%<d'".formatted(i));
                for (int lease = 3 * i; lease < 3 * i + 3; lease++) {
                    port.ask(
                            LeaseGrpc.getLeaseGrantMethod(), "ID: %d TTL: 9000".formatted(i % 2 == 0 ? lease : -lease));
                }
                if (List.of(1, 12, 120).contains(i)) {
                    assertReadsASnapshotOf(port, i + " users");
                }
            }
            for (int round = 0; round < 16; round++) {
                port.ask(
                        KVGrpc.getTxnMethod(),
                        IntStream.range(100 * round, 100 * round + 128)
                                .mapToObj(i -> "success { request_put { key: 'k/%d' value: '%s' lease: %d } }"
                                        .formatted(i, "v".repeat(i % 1_000), i % 7 == 0 ? 6 : 0))
                                .collect(Collectors.joining()));
            }
            List.of(4_000, 4_096, 70_000, 1_500_000).forEach(size -> port.put("large/" + size, "x".repeat(size)));
            port.put("x".repeat(4_096), "the longest key");
            assertReadsASnapshotOf(port, "three levels, with overflow pages");
            port.ask(LeaseGrpc.getLeaseRevokeMethod(), "ID: 6");
            port.ask(KVGrpc.getDeleteRangeMethod(), "key: 'k/2' range_end: 'k/8'");
            assertReadsASnapshotOf(port, "with deletions");
            compact(port);
            assertReadsASnapshotOf(port, "compacted at a deletion");
            port.ask(MaintenanceGrpc.getDefragmentMethod(), "");
            assertReadsASnapshotOf(port, "defragmented");
            port.ask(KVGrpc.getDeleteRangeMethod(), "key: '\\0' range_end: '\\0'");
            IntStream.range(2, 121)
                    .forEach(i -> port.ask(AuthGrpc.getUserDeleteMethod(), "name: 'user%d'".formatted(i)));
            port.ask(AuthGrpc.getRoleDeleteMethod(), "role: 'role1'");
            compact(port);
            List<Object> emptied = assertReadsASnapshotOf(port, "emptied");
            etcd.stop();
            assertThat(read(directory.resolve("shapes")))
                    .as("the database file")
                    .isEqualTo(emptied);
        }
    }

    private static void compact(PortClient port) {
        port.ask(
                KVGrpc.getCompactMethod(),
                "physical: true revision: " + port.all().getHeader().getRevision());
    }

    private List<Object> assertReadsASnapshotOf(PortClient port, String shape) {
        Path file = directory.resolve("shape.db");
        etcdctl(directory, port.address, "snapshot save " + file);
        RangeResponse all = port.all();
        List<Object> served = List.of(
                all.getHeader().getRevision(),
                all.getKvsList().stream()
                        .map(key -> List.of(
                                key.getKey(), key.getValue(), key.getModRevision(), key.getVersion(), key.getLease()))
                        .toList(),
                port.ask(LeaseGrpc.getLeaseLeasesMethod(), "").getLeasesList().stream()
                        .map(LeaseStatus::getID)
                        .collect(Collectors.toSet()),
                port.ask(AuthGrpc.getUserListMethod(), "").getUsersList(),
                port.ask(AuthGrpc.getRoleListMethod(), "").getRolesList());
        assertThat(read(file)).as(shape).isEqualTo(served);
        return served;
    }

    /** Asks the file what an import asks it, in the same order. */
    private List<Object> read(Path file) {
        return SnapshotSource.with(file, directory, source -> {
            AccessRules users = source.hasUsers() ? source.users() : AccessRules.getDefaultInstance();
            List<Object> keys = new ArrayList<>();
            Set<Long> leases = new HashSet<>();
            source.read(entry -> {
                long lease = KeyspaceMessages.leaseId(entry.getLease());
                if (entry.getKey().isEmpty()) {
                    leases.add(lease);
                } else {
                    keys.add(List.of(
                            entry.getKey(), entry.getValue(), entry.getModRevision(), entry.getVersion(), lease));
                }
            });
            return List.of(
                    source.revision(),
                    keys,
                    leases,
                    users.getUsersList().stream().map(User::getName).toList(),
                    users.getRolesList().stream().map(Role::getName).toList());
        });
    }

    private void assertEtcdServesASnapshotOf(PortClient port, String name) {
        Path file = directory.resolve(name + ".db");
        List<Object> content = contentOf(directory, port.address);
        etcdctl(directory, port.address, "snapshot save " + file);
        // It runs bbolt's own check of the file.
        etcdctl(directory, port.address, "snapshot status " + file);
        etcdctl(directory, port.address, "snapshot restore " + file + " --data-dir " + directory.resolve(name));
        try (EtcdProcess etcd = new EtcdProcess(directory.resolve(name))) {
            assertThat(contentOf(directory, etcd.address)).isEqualTo(content);
            assertThat(etcdctl(directory, etcd.address, "endpoint hashkv -w json"))
                    .contains("\"hash\":"
                            + Integer.toUnsignedString(hashKv(port, 0).getHash()));

            // The compaction makes bbolt merge the pages of the file.
            etcdctl(directory, etcd.address, "put new key");
            etcdctl(directory, etcd.address, "del --from-key \001");
            etcdctl(directory, etcd.address, "compaction --physical " + (Long.parseLong((String) content.get(0)) + 2));
            etcdctl(directory, etcd.address, "put still serving");
        }
    }

    /** Leaves history, and deleted and recreated keys. The last revision is a deletion. */
    private static void fill(String address) {
        try (ComparedServer etcd = new ComparedServer(address)) {
            write(etcd, PortClient.parse("ID: -5 TTL: 9000", LeaseGrantRequest.class));
            write(etcd, PortClient.parse("ID: 6 TTL: 5000", LeaseGrantRequest.class));
            for (int round = 0; round < 8; round++) {
                TxnRequest.Builder txn = TxnRequest.newBuilder();
                for (int i = 0; i < 100; i++) {
                    txn.addSuccessBuilder()
                            .getRequestPutBuilder()
                            .setKey(ByteString.copyFromUtf8("k/" + round % 6 + "/" + i))
                            .setValue(ByteString.copyFromUtf8(
                                    String.valueOf(round).repeat(i * 30)))
                            .setLease(i % 9 == 0 ? -5 : 0);
                }
                write(etcd, txn.build());
            }
            write(etcd, PortClient.parse("key: 'k/2/' range_end: 'k/20'", DeleteRangeRequest.class));
            write(etcd, PortClient.parse("revision: 4 physical: true", CompactionRequest.class));
            write(etcd, PortClient.parse("key: 'k/2/5' value: '\\377'", PutRequest.class));
            write(etcd, PortClient.parse("key: 'k/3/5'", DeleteRangeRequest.class));
        }
    }

    private static void write(ComparedServer etcd, Message request) {
        assertThat(etcd.call(request)).isInstanceOf(Message.class);
    }

    private void assertDamageChangesNothing(byte[] snapshot) throws IOException {
        byte[] changed = snapshot.clone();
        changed[changed.length / 2] ^= 1;
        for (byte[] damaged : List.of(changed, Arrays.copyOf(snapshot, 40_960))) {
            Path file = Files.write(directory.resolve("damaged.db"), damaged);
            assertThat(command(cluster, 2, "keyspace import moved --from-snapshot " + file))
                    .contains("is damaged");
        }
        assertThat(command(cluster, 0, "keyspace list -o raw")).doesNotContain("moved");
    }

    private static HashKVResponse hashKv(PortClient port, long revision) {
        return port.ask(MaintenanceGrpc.getHashKVMethod(), "revision: " + revision);
    }

    @Test
    void theHashOfARevisionNeverChanges() {
        command(cluster, 0, "keyspace create hashed");
        try (PortClient port = new PortClient(cluster, "s1", "etcd-hashed")) {
            port.put("k", "first");
            long revision = port.put("k", "second");
            int hash = hashKv(port, 0).getHash();
            int full = port.ask(MaintenanceGrpc.getHashMethod(), "").getHash();

            port.ask(LeaseGrpc.getLeaseGrantMethod(), "TTL: 999");
            assertThat(port.ask(MaintenanceGrpc.getHashMethod(), "").getHash()).isNotEqualTo(full);
            port.put("k", "third");
            port.ask(KVGrpc.getCompactMethod(), "revision: " + revision);

            assertThat(hashKv(port, 0).getHash()).isNotEqualTo(hash);
            HashKVResponse earlier = hashKv(port, revision);
            assertThat(earlier.getHash()).isEqualTo(hash);
            assertThat(earlier.getCompactRevision()).isEqualTo(revision);
            assertThat(earlier.getHeader().getRevision()).isEqualTo(revision + 1);
            assertThatThrownBy(() -> hashKv(port, revision - 1)).hasMessageEndingWith("has been compacted");
            assertThatThrownBy(() -> hashKv(port, revision + 2)).hasMessageEndingWith("is a future revision");
        }
    }

    @Test
    void aFullKeyspaceRaisesAnAlarmUntilThereIsRoom() throws Exception {
        command(cluster, 0, "keyspace create full --quota 1MiB");
        try (PortClient port = new PortClient(cluster, "s1", "etcd-full")) {
            port.put("a", "x".repeat(400_000));
            assertThat(alarms(port, "")).isEmpty();
            port.put("b", "x".repeat(400_000));
            assertThatThrownBy(() -> port.put("c", "x".repeat(400_000))).hasMessageEndingWith("space exceeded");

            assertThat(alarms(port, "")).containsExactly(AlarmType.NOSPACE);
            assertThat(alarms(port, "alarm: CORRUPT")).isEmpty();
            assertThat(port.ask(MaintenanceGrpc.getStatusMethod(), "").getErrorsList())
                    .singleElement()
                    .asString()
                    .matches("memberID:\\d+ alarm:NOSPACE ");
            assertThat(get(port, "/health")).contains("ALARM NOSPACE");
            assertThat(get(port, "/health?exclude=CORRUPT&exclude=NOSPACE")).contains("\"true\"");
            assertThat(get(port, "/readyz")).contains("\"true\"");
            assertThat(get(port, "/metrics"))
                    .contains("etcd_debugging_mvcc_keys_total 2.0", "etcd_server_has_leader 1.0");

            port.ask(KVGrpc.getDeleteRangeMethod(), "key: 'b'");
            assertThat(alarms(port, "action: DEACTIVATE alarm: NOSPACE")).containsExactly(AlarmType.NOSPACE);
            assertThat(alarms(port, "")).isEmpty();

            Map.of(AlarmType.NOSPACE, "space exceeded", AlarmType.CORRUPT, "corrupt cluster")
                    .forEach((type, refusal) -> {
                        assertThat(alarms(port, "action: ACTIVATE memberID: 123 alarm: " + type))
                                .containsExactly(type);
                        assertThatThrownBy(() -> port.put("c", "")).hasMessageEndingWith(refusal);
                        assertThat(port.ask(MaintenanceGrpc.getStatusMethod(), "")
                                        .getErrorsList())
                                .containsExactly("memberID:123 alarm:" + type + " ");
                        assertThat(alarms(port, "action: DEACTIVATE memberID: 123 alarm: " + type))
                                .containsExactly(type);
                        assertThat(alarms(port, "")).isEmpty();
                        port.put("c", "");
                    });
        }
    }

    private static List<AlarmType> alarms(PortClient port, String request) {
        return port.ask(MaintenanceGrpc.getAlarmMethod(), request).getAlarmsList().stream()
                .map(AlarmMember::getAlarm)
                .toList();
    }

    private static String get(PortClient port, String path) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + port.address + path))
                .timeout(PortClient.WAIT)
                .build();
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
    }
}
