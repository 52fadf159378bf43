package io.ringkv.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.TxnOp;
import io.ringkv.shard.keyspace.KeyspaceKeys;
import io.ringkv.shard.split.SplitOperations;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.shardlog.proto.RestoreMarkOp;
import io.ringkv.shardlog.proto.TrimOp;
import io.ringkv.store.engine.EntryOutcome;
import io.ringkv.store.salvage.DataLossTracker;
import io.ringkv.store.salvage.StoreSalvage;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.table.Checkpoint;
import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.LayeredStore;
import io.ringkv.store.storage.table.StoredState;
import io.ringkv.store.storage.table.StoredTables;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Invariant: after a hole in any kind of record, every key that the report does not name is right, and the shard runs
 * every workload.
 */
class RecoveryWithLossTest {
    private static final long SEED = Long.getLong("ringkv.seed", 1);
    private static final StoreProvider STORES = new MapDbStoreProvider(new MapDbOptions(1 << 20, 0));
    private static final Pattern NAMED = Pattern.compile(
            "keys (?:\"(\\w+)\"|(above|from) (?:\"(\\w+)\"|the start) (up to|below) (?:\"(\\w+)\"|the end))(?: in (?:keyspace (\\w+)|(the keyspace .*)))?");

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(ints = {4, 5})
    void aHoleInAnyKindOfRecordLosesOnlyWhatIsNamed(int level) throws IOException {
        for (long seed = SEED; seed < SEED + Integer.getInteger("ringkv.fuzz.times", 1); seed++) {
            ShardFixture model = ShardFixture.created();
            AllWorkloads clients = fill(model, level, seed);
            Checkpoint checkpoint = Checkpoint.of(model.state(), new Position(1, 1), new byte[0]);
            NavigableMap<byte[], byte[]> stored = new TreeMap<>(model.records());
            clients.log.clear();
            clients.run(200);
            Map<String, List<byte[]>> kinds =
                    stored.keySet().stream().collect(Collectors.groupingBy(RecoveryWithLossTest::kindOf));
            assertThat(kinds).hasSize(18);
            Random random = new Random(seed);
            for (List<byte[]> keys : kinds.values()) {
                byte[] key = keys.get(random.nextInt(keys.size()));
                try {
                    DataLossTracker loss = new DataLossTracker();
                    ShardFixture recovered = salvage(checkpoint, stored, key, loss);
                    for (byte[] entry : clients.log) {
                        List<OperationOutcome> outcomes = recovered.apply(entry);
                        loss.follow(
                                entry,
                                new EntryOutcome(Position.NONE, recovered.meta().revision(), outcomes));
                    }
                    compare(model, recovered, loss.report(), level);
                    keepsWorking(recovered, seed);
                } catch (RuntimeException | AssertionError e) {
                    throw new AssertionError("seed " + seed + ", hole in kind " + kindOf(key) + ": " + e, e);
                }
            }
        }
    }

    /** The salvage drops all history, so an undo that succeeded for its client is refused when the log is replayed. */
    @Test
    void namesAKeyThatWasUndeletedAfterAHoleAmongOtherKeys() throws IOException {
        ShardFixture model = ShardFixture.created();
        model.control(Opcode.SET_LEVEL, ShardFixture.level(Feature.DELETION_RECORDS.level()))
                .apply();
        AllWorkloads clients = new AllWorkloads(model, SEED);
        clients.send(Opcode.RETAIN, RetainOp.getDefaultInstance());
        for (int i = 100; i < 500; i++) {
            clients.send(Opcode.PUT, PutOp.class, "key: 'k" + i + "' value: '" + "v".repeat(500) + "'");
        }
        long deleted = clients.send(Opcode.DELETE, ShardFixture.delete("k101")).revision();
        Checkpoint checkpoint = Checkpoint.of(model.state(), new Position(1, 1), new byte[0]);
        NavigableMap<byte[], byte[]> stored = new TreeMap<>(model.records());
        clients.log.clear();
        OperationOutcome undone = clients.send(
                Opcode.TXN,
                TxnOp.class,
                "writes { item { compare_and_set { key: 'k101' expected_absent: true value: 'v' } } undoes_revision: "
                        + deleted + " }");

        DataLossTracker loss = new DataLossTracker();
        ShardFixture recovered = salvage(checkpoint, stored, InternalKey.data(ByteString.copyFromUtf8("k300")), loss);
        List<OperationOutcome> replayed = recovered.apply(clients.log.get(0));
        loss.follow(
                clients.log.get(0),
                new EntryOutcome(Position.NONE, recovered.meta().revision(), replayed));

        assertThat(undone.code()).isEqualTo(ErrorCode.OK);
        assertThat(replayed.get(0).code()).isEqualTo(ErrorCode.HISTORY_GONE);
        assertThat(loss.report()).contains("keys \"k101\"");
    }

    private static AllWorkloads fill(ShardFixture shard, int level, long seed) {
        shard.control(Opcode.SET_LEVEL, ShardFixture.level(level)).apply();
        AllWorkloads clients = new AllWorkloads(shard, seed);
        clients.send(Opcode.RETAIN, RetainOp.getDefaultInstance());
        for (String name : AllWorkloads.KEYSPACES) {
            clients.send(Opcode.KEYSPACE_ADMIN, KeyspaceAdminOp.class, "name: '" + name + "' id: 1 create {}");
            clients.send(Opcode.KEYSPACE_WRITE, KeyspaceShard.operation(name, "upload { id: 1 data: 'part' }"));
        }
        clients.run(1_500);
        // As the handover of a split leaves it.
        load(
                shard,
                SplitOperations.sessionKey(1),
                SessionCodec.encode(shard.state().sessions().freeze().get(0)));
        return clients;
    }

    private static void load(ShardFixture shard, byte[] key, byte[] record) {
        shard.records().put(key, record);
        shard.state().countRecord(key, null, record);
    }

    private static String kindOf(byte[] key) {
        return key[0] == InternalKey.KEYSPACE_CONTENT
                ? "keyspace " + kindOf(KeyspaceKeys.inner(key))
                : key[0] + "/" + key[1];
    }

    /** Writes the records into a table, damages one of them, and loads what the salvage leaves. */
    private ShardFixture salvage(Checkpoint checkpoint, Map<byte[], byte[]> records, byte[] key, DataLossTracker loss)
            throws IOException {
        TableFiles damaged = new TableFiles(directory.resolve("damaged"), STORES, ReadCache.OFF);
        LayeredStore store = new LayeredStore(damaged, bytes -> {}, Runnable::run);
        records.forEach(store::put);
        store.freeze();
        store.flush(checkpoint, false);
        store.close();
        Path table = directory.resolve("damaged/store-1");
        byte[] bytes = Files.readAllBytes(table);
        bytes[(int) MapDbStoreProvider.offsetOfBlock(table, key)] ^= 1;
        Files.write(table, bytes);

        TableFiles target = new TableFiles(directory.resolve("salvaged"), STORES, ReadCache.OFF);
        StoreSalvage.run(StoredTables.read(damaged.manifest()), List.of(), target, loss);

        StoredState rest = StoredTables.read(target.manifest()).stored();
        ShardFixture shard = new ShardFixture();
        shard.state().setMeta(checkpoint.contents().meta());
        rest.state()
                .sessions()
                .freeze()
                .forEach(session -> SessionCodec.decode(
                        new ByteReader(SessionCodec.encode(session)),
                        shard.state().sessions()));
        LayeredStore salvaged = new LayeredStore(target, size -> {}, Runnable::run);
        salvaged.open(rest);
        salvaged.scan(KeyRange.ALL.from(), KeyRange.ALL.end(), (each, record) -> {
            load(shard, each, record);
            return true;
        });
        salvaged.close();
        assertThat(shard.state().digest()).isEqualTo(rest.state().digest());
        return shard;
    }

    private static void compare(ShardFixture model, ShardFixture recovered, List<String> report, int level) {
        int compared = 0;
        for (String keyspace : List.of("", "default", "b")) {
            // Only from level 5 does the manifest have the keys of prepared transactions.
            if (level == 4 && keyspace.isEmpty() && report.toString().contains("their keys are unknown")) {
                continue;
            }
            Map<String, String> expected = values(model, keyspace);
            Map<String, String> found = values(recovered, keyspace);
            List<Matcher> named = report.stream()
                    .map(NAMED::matcher)
                    .filter(Matcher::matches)
                    .filter(line -> keyspace.equals(line.group(7) != null ? "b" : Objects.toString(line.group(6), "")))
                    .toList();
            List.of(expected, found)
                    .forEach(values ->
                            values.keySet().removeIf(key -> named.stream().anyMatch(line -> names(line, key))));
            assertThat(found)
                    .as("keyspace '%s' outside of %s", keyspace, report)
                    .isEqualTo(expected);
            compared += expected.size();
        }
        assertThat(compared).as("keys outside of %s", report).isGreaterThanOrEqualTo(level == 4 ? 0 : 150);
    }

    private static boolean names(Matcher line, String key) {
        return line.group(1) != null
                ? key.equals(line.group(1))
                : (line.group(3) == null
                                || key.compareTo(line.group(3))
                                        >= (line.group(2).equals("above") ? 1 : 0))
                        && (line.group(5) == null
                                || key.compareTo(line.group(5)) < (line.group(4).equals("up to") ? 1 : 0));
    }

    /** Without the keys of leases, all of which a recovery ends. */
    private static Map<String, String> values(ShardFixture shard, String keyspace) {
        UnaryOperator<byte[]> outer =
                keyspace.isEmpty() ? key -> key : new KeyspaceKeys(KeyspaceMessages.tokenOf(keyspace))::outer;
        byte[] from = outer.apply(KeyRange.USER_KEYS.from());
        Map<String, String> values = new TreeMap<>();
        shard.records().subMap(from, outer.apply(KeyRange.USER_KEYS.end())).forEach((key, stored) -> {
            DataRecord record = DataRecord.parse(stored);
            if (record.lease().isEmpty()) {
                values.put(
                        new String(key, from.length, key.length - from.length, StandardCharsets.UTF_8),
                        Arrays.hashCode(record.value()) + " version " + record.version() + " until "
                                + record.expiresAt());
            }
        });
        return values;
    }

    /** In the end all that can expire or be trimmed must be gone, which takes complete indexes and right counts. */
    private static void keepsWorking(ShardFixture shard, long seed) {
        shard.control(
                        Opcode.RESTORE_MARK,
                        RestoreMarkOp.newBuilder()
                                .setIncarnation(2)
                                .setRevision(shard.meta().revision() + ShardMeta.SKIPPED_REVISIONS)
                                .build())
                .apply();
        AllWorkloads clients = new AllWorkloads(shard.ofIncarnation(2), ~seed);
        clients.run(300);
        while (!shard.state().transactions().parts().isEmpty()) {
            clients.commitOne();
        }
        for (int round = 0; round < 6; round++) {
            clients.expireAfter(200_000);
            clients.send(Opcode.TRIM, TrimOp.class, "all: true");
        }
        assertThat(shard.records().keySet().stream()
                        .map(RecoveryWithLossTest::kindOf)
                        .distinct())
                .doesNotContain("2/0", "2/1", "7/0", "9/0", "keyspace 3/0", "keyspace 7/1", "keyspace 9/0");
        assertThat(values(shard, "").values()).allMatch(value -> value.endsWith(" until 0"));
        for (KeyspaceRecord keyspace : List.copyOf(shard.state().keyspaces().values())) {
            assertThat(values(shard, keyspace.getName())).hasSize((int) keyspace.getKeys());
            clients.send(
                    Opcode.KEYSPACE_ADMIN,
                    KeyspaceAdminOp.newBuilder()
                            .setName(keyspace.getName())
                            .setId(keyspace.getId())
                            .setDelete(true)
                            .build());
        }
        assertThat(shard.state().keyspaces().values())
                .allMatch(keyspace -> keyspace.getState() == KeyspaceRecord.State.DELETED);
        assertThat(shard.records().tailMap(new byte[] {InternalKey.KEYSPACE_CONTENT}))
                .isEmpty();
        assertThat(shard.recomputedDigest()).isEqualTo(shard.state().digest());
    }
}
