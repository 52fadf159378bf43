package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.google.protobuf.TextFormat;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.Credentials;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.common.Feature;
import io.ringkv.common.FeatureLevel;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.main.ServerProcess;
import io.ringkv.support.restore.Restore;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.LongTimeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * This build opens the data directories of every release and format version, and finds everything in them. The killed
 * clusters are checked again after {@code cluster upgrade}.
 *
 * <p>The directories store their addresses, so the cases use the same fixed ports and must run one after another.
 */
final class StoredDataIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int NODES = 3;

    /** A server may rebuild the stores of these data sets, because their snapshots are copies. */
    static Stream<Arguments> dataSets() throws IOException {
        Stream<Arguments> releases = Release.inTurn(Release.all()).stream()
                .flatMap(release -> Stream.of(
                        arguments(release, "stopped", true),
                        arguments(release, "stopped", false),
                        arguments(release, "killed", true)));
        return Stream.concat(
                releases,
                Release.inTurn(Release.formatVersions()).stream().map(commit -> arguments(commit, "killed", true)));
    }

    @ParameterizedTest(name = "{0}, {1}, with stores: {2}")
    @MethodSource("dataSets")
    void findsEverythingAndAcceptsWrites(Release release, String set, boolean withStores, @TempDir Path directory)
            throws IOException {
        release.unzip(set, directory, withStores);
        assertThat(StoredData.hasFirstLogSegment(directory.toFile(), ""))
                .as("a log is complete, so the fixture would open without its snapshots")
                .isFalse();
        List<String> state = release.lines(set + "-state.txt");
        assertThat(state).anyMatch(line -> line.matches("operation \\d+ MOVE\\w* .* DONE"));
        // The boot id that make-fixtures used, so that the result does not depend on this machine.
        Path bootIdFile = Files.writeString(directory.resolve("boot-id"), "fixture");

        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(4)
                .withShards(2)
                .withDirectory(directory)
                .withServerSetting("boot-id-file", bootIdFile.toString()))) {
            BlockingRingKvClient client = cluster.client().blocking();
            awaitRecordedMap(cluster.client(), state);
            assertThat(StoredData.describe(cluster.client())).containsExactlyElementsOf(state);

            for (String line : release.lines(set + "-sessions.txt")) {
                String[] parts = line.split(StoredData.ARROW, 2);
                Reply reply = StoredData.execute(client, TextFormat.parse(parts[0], Request.class));
                assertThat(StoredData.result(reply)).as(line).isEqualTo(parts[1]);
                assertThat(reply.getDuplicate()).as("duplicate: %s", line).isTrue();
            }
            assertThat(StoredData.describe(cluster.client()))
                    .as("after the retries")
                    .containsExactlyElementsOf(state);

            boolean hasLevel2Data = Files.exists(release.directory().resolve(set + "-level-2.txt"));
            if (hasLevel2Data) {
                assertThat(Level2Data.describe(cluster.client())).isEqualTo(release.lines(set + "-level-2.txt"));
                assertInterruptedTransactionsHaveEnded(client);
            }

            boolean upgrades = set.equals("killed");
            if (upgrades) {
                upgrade(cluster, directory, state, Release.all().contains(release));
            }

            for (String key : StoredData.keyOnEachShard(client, "filler")) {
                long revision =
                        client.get(Bytes.utf8(key)).entry().orElseThrow().modRevision();
                assertThat(client.put(Bytes.utf8(key), Bytes.utf8("new")).revision())
                        .isGreaterThan(revision);
            }
            StoredData.setPaused(cluster.client(), false);
            if (hasLevel2Data && upgrades) {
                assertThat(Level2Data.describe(cluster.client()))
                        .as("after the upgrade")
                        .isEqualTo(release.lines(set + "-level-2.txt"));
                assertUserHasPasswordAndRights(cluster);
            }
        } finally {
            // A replica that was rebuilt from its peers would hide an unreadable file. If the cluster did not start,
            // this names the cause.
            try (Stream<Path> files = Files.walk(directory)) {
                assertThat(files.map(file -> directory.relativize(file).toString()))
                        .filteredOn(file -> file.matches(".*\\.damaged|.*/quarantine/[^/]+"))
                        .as("files of release %s that this build quarantined", release)
                        .isEmpty();
            }
        }
    }

    @ParameterizedTest
    @MethodSource(Release.AFTER_FIRST)
    void restoresTheBackup(Release release, @TempDir Path backup) throws IOException {
        release.unzip("backup", backup, true);
        try (EmbeddedCluster cluster = startForRestore(backup)) {
            restore(cluster, backup);
            BlockingRingKvClient client = cluster.client().blocking();
            assertThat(client.shardMap().activeLevel()).isEqualTo(FeatureLevel.HIGHEST);
            // A backup leaves out the keys of leases.
            assertThat(StoredData.describe(cluster.client()))
                    .filteredOn(line -> line.startsWith("key "))
                    .isEqualTo(release.lines("stopped-state.txt").stream()
                            .filter(line -> line.startsWith("key ") && !line.contains("/leased="))
                            .toList());
            assertThat(client.expiry(Bytes.utf8("early/ttl")).flatMap(KeyExpiry::remaining))
                    .isPresent();
            assertUserHasPasswordAndRights(cluster);
        }
    }

    static List<Release> withNodes() throws IOException {
        return Release.inTurn(Stream.concat(Release.all().stream(), Release.formatVersions().stream())
                .filter(Release::hasNodes)
                .toList());
    }

    static Stream<Arguments> nodeDataSets() throws IOException {
        return withNodes().stream().flatMap(release -> Stream.of(arguments(release, true), arguments(release, false)));
    }

    /** With their stores, the replicas must reuse the tables. Without, they must load their linked snapshots. */
    @ParameterizedTest(name = "{0}, with stores: {1}")
    @MethodSource("nodeDataSets")
    void opensTheTablesOfKilledNodes(Release release, boolean withStores, @TempDir Path directory) throws IOException {
        release.unzip("nodes", directory, withStores);
        assertThat(StoredData.hasFirstLogSegment(directory.toFile(), ""))
                .as("a log is complete, so the fixture would open without its tables")
                .isFalse();
        assertEverySnapshotIsLinkedToSeveralTables(directory);
        Path bootIdFile = Files.writeString(directory.resolve("boot-id"), "fixture");
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofNodes(NODES)
                .withShards(2)
                .withDirectory(directory)
                .withServerSetting("resp.port", "+4")
                .withServerSetting("etcd.port", "+5")
                .withServerSetting("etcd.keyspace-ports", TenantData.NAME + "=+8")
                .withServerSetting("zone", release.hasTenant() ? "west" : "")
                .withServerSetting("boot-id-file", bootIdFile.toString());
        try (CapturedLog log = new CapturedLog();
                EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            assertHasTheNodeData(release, cluster.client());
            if (withStores) {
                Commands.upgrade(cluster.endpoints());
                assertHasTheNodeData(release, cluster.client());
            }
            if (withStores && release.hasTenant()) {
                assertThat(TenantData.ofFirstNode(cluster.client()).describeAccess())
                        .isEqualTo(release.lines("nodes-access.txt"));
                assertThat(TenantData.ofFirstNode(cluster.client()).tryToDeleteRoot())
                        .contains("invalid auth management");
                Commands.awaitOutput("status --endpoints " + cluster.endpoints(), "preferred in these zones: west");
                release.assertStillPresent("nodes-json-fields.txt", NodeData.jsonFields(cluster.endpoints()));
            }
            // A block that is unreadable shows only when it is read, and its replica would then be opened again.
            assertOpenedEachReplicaOnce(log, withStores);
        }
    }

    private static void assertEverySnapshotIsLinkedToSeveralTables(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            Map<Path, Long> tables = files.filter(file -> file.toString().endsWith(".part"))
                    .collect(Collectors.groupingBy(Path::getParent, Collectors.counting()));
            assertThat(tables)
                    .hasSize(NODES * 2)
                    .allSatisfy((replica, count) -> assertThat(count).isGreaterThan(1));
        }
    }

    /** Only the log tells whether a replica has reused its tables, or has silently rebuilt its store. */
    private static void assertOpenedEachReplicaOnce(CapturedLog log, boolean withStores) {
        EmbeddedCluster.await(
                PATIENCE, () -> log.matching("event=replica-opened").size() >= 2 * NODES, () -> "all replicas to open");
        assertThat(log.matching("event=(store-refused|snapshot-damaged|snapshot-received)"))
                .as("tables that could not be read")
                .isEmpty();
        assertThat(log.matching("event=engine-opened"))
                .hasSize(2 * NODES)
                .allMatch(line -> line.contains("state=kept") == withStores);
    }

    private static void assertHasTheNodeData(Release release, RingKvClient client) throws IOException {
        NodeData data = NodeData.ofFirstNode(client);
        awaitRecordedMap(client, release.lines("nodes-state.txt"));
        assertThat(StoredData.describe(client)).isEqualTo(release.lines("nodes-state.txt"));
        assertThat(data.describeCurrent()).isEqualTo(release.lines("nodes-current.txt"));
        assertThat(data.describeHistory()).isEqualTo(release.lines("nodes-history.txt"));
        if (release.hasTenant()) {
            TenantData tenant = TenantData.ofFirstNode(client);
            assertThat(tenant.describeContent()).isEqualTo(release.lines("nodes-tenant.txt"));
            assertThat(tenant.isOpen())
                    .as("the protected keyspace is open to everybody")
                    .isFalse();
        }
    }

    @ParameterizedTest
    @MethodSource("withNodes")
    void restoresTheBackupWithAKeyspace(Release release, @TempDir Path directory) throws IOException {
        if (release.hasTenant()) {
            release.unzip("nodes-base", Files.createDirectory(directory.resolve("nodes-base")), true);
        }
        Path backup = Files.createDirectory(directory.resolve("nodes-backup"));
        release.unzip("nodes-backup", backup, true);
        try (EmbeddedCluster cluster = startForRestore(backup)) {
            restore(cluster, backup);
            Map<String, String> ports = cluster.server("s1").gateway().addresses();
            NodeData data = new NodeData(
                    cluster.client(),
                    Objects.requireNonNull(ports.get("etcd")),
                    Objects.requireNonNull(ports.get("resp")));
            assertThat(data.describeCurrent()).isEqualTo(release.lines("nodes-current.txt"));
            if (release.hasTenant()) {
                TenantData tenant = new TenantData(cluster.client(), Objects.requireNonNull(ports.get("etcd-tenant")));
                assertThat(tenant.describeContent()).isEqualTo(release.lines("nodes-tenant.txt"));
                assertThat(tenant.isOpen())
                        .as("the protected keyspace is open to everybody")
                        .isFalse();
            }
        }
    }

    static List<Release> withArchive() throws IOException {
        return withNodes().stream().filter(Release::hasArchive).toList();
    }

    static Stream<Arguments> recoveryDataSets() throws IOException {
        return withArchive().stream()
                .flatMap(release -> Stream.of(arguments(release, false), arguments(release, true)));
    }

    @ParameterizedTest(name = "{0}, upgraded: {1}")
    @MethodSource("recoveryDataSets")
    void readsThePinUndoesTheDeletionAndContinuesTheArchive(Release release, boolean upgrades, @TempDir Path directory)
            throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        release.unzip("recovery", data, true);
        try (Stream<Path> files = Files.walk(data)) {
            assertThat(files.anyMatch(file -> String.valueOf(file.getParent()).endsWith(".feed")))
                    .as("the archive has to continue from a feed")
                    .isEqualTo(release.hasFeedAndFormerShop());
        }
        Path archive = Files.createDirectory(directory.resolve("archive"));
        release.unzip("archive", archive, true);
        // The time since a deletion counts against the TTLs of its keys, so the node starts ten minutes after the
        // recording.
        Duration sinceRecording = Duration.between(
                Instant.parse(release.lines("archive-times.txt").get(1)), Instant.now());
        ServerParts parts = new ServerParts() {
            @Override
            public InstantSource wallClock() {
                return InstantSource.offset(
                        InstantSource.system(), Duration.ofMinutes(10).minus(sinceRecording));
            }
        };
        List<String> newest;
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofNodes(1)
                        .withShards(2)
                        .withDirectory(data)
                        .withServerSetting("resp.port", "+4")
                        .withServerSetting("etcd.port", "+5")
                        .withServerSetting(
                                "boot-id-file",
                                Files.writeString(directory.resolve("boot-id"), "fixture")
                                        .toString()),
                config -> ServerProcess.start(config, parts))) {
            RecoveryData recovery = RecoveryData.ofFirstNode(cluster.client());
            String snapshot = release.lines("recovery-snapshot-id.txt").get(0);
            assertThat(recovery.pinAndRead(snapshot)).isEqualTo(release.lines("recovery-snapshot.txt"));
            if (upgrades) {
                Commands.upgrade(cluster.endpoints());
            }

            assertThat(recovery.describeDeletedPrefix()).isEmpty();
            succeed(cluster, release.lines("recovery-undo.txt").get(0));
            assertThat(recovery.describeDeletedPrefix()).isEqualTo(release.lines("recovery-deleted.txt"));
            assertThat(recovery.pinAndRead(snapshot)).isEqualTo(release.lines("recovery-snapshot.txt"));

            String followed = succeed(cluster, "backup follow " + archive + " --once");
            assertThat(followed).contains("Point 3 at");
            assertThat(followed.contains("copied again"))
                    .as("only an archive without timelines needs a new copy: %s", followed)
                    .isEqualTo(!Feature.TIMELINES.isActive(release.level()));
            newest = recovery.describe();

            KeyspaceCalls restored = Shards.of(cluster.client()).keyspace(RecoveryData.RESTORED, PATIENCE);
            long issued = restored.describe().join().getRevision();
            succeed(cluster, "keyspace delete " + restored.name() + " --yes");
            succeed(cluster, "keyspace restore " + restored.name() + " --source default --from " + archive);
            assertThat(restored.describe().join().getRevision())
                    .as("the revision after another restore")
                    .isGreaterThan(issued);
        }
        assertRestores(archive, release.lines("archive-times.txt").get(1), release.lines("archive-point-2.txt"));
        assertRestores(archive, "", newest);
    }

    @ParameterizedTest
    @MethodSource("withArchive")
    void restoresTheFirstPointOfTheArchive(Release release, @TempDir Path archive) throws IOException {
        release.unzip("archive", archive, true);

        assertRestores(archive, release.lines("archive-times.txt").get(0), release.lines("archive-point-1.txt"));
    }

    static List<Release> withMirrors() throws IOException {
        return withNodes().stream().filter(Release::hasMirrors).toList();
    }

    @ParameterizedTest
    @MethodSource("withMirrors")
    void keepsAFenceAndPromotesAStoredMirror(Release release, @TempDir Path directory) throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(nodeWithMirrors(release, directory))) {
            assertThat(succeed(cluster, "keyspace list"))
                    .containsPattern("default +FENCED")
                    .containsPattern("promoted +OPEN")
                    .containsPattern("standby +MIRROR");
            assertThat(succeed(cluster, "user list")).contains("shop/root");

            // It compares all keys of the two.
            succeed(cluster, "keyspace promote standby");

            assertThat(succeed(cluster, "keyspace list"))
                    .containsPattern("promoted +FENCED")
                    .containsPattern("standby +OPEN");
        }
    }

    static Stream<Arguments> shopDataSets() throws IOException {
        return withMirrors().stream()
                .filter(Release::hasShop)
                .flatMap(release -> Stream.of(arguments(release, false), arguments(release, true)));
    }

    @ParameterizedTest(name = "{0}, upgraded: {1}")
    @MethodSource("shopDataSets")
    void admitsTheUsersOfATenantAndContinuesItsMirror(Release release, boolean upgrades, @TempDir Path directory)
            throws IOException, GeneralSecurityException {
        EmbeddedClusterOptions options = nodeWithMirrors(release, directory);
        List<String> access = release.lines("mirrors-access.txt");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            if (upgrades && datesCertificates(cluster)) {
                String plan = "cluster upgrade --plan";
                Commands.awaitOutput(plan + " --endpoints " + cluster.endpoints(), "Nothing was changed");
                assertThat(succeed(cluster, plan).contains("ringkv keyspace accept-certificates shop"))
                        .as("whether the plan names the keyspace whose name was used before")
                        .isEqualTo(release.hasFeedAndFormerShop());
                Commands.upgrade(cluster.endpoints());
            }
            assertThat(ShopData.describeAccess()).isEqualTo(access);

            ShopData.put();
            KeyspaceCalls standby = Shards.of(cluster.client()).keyspace("shop-standby", PATIENCE);
            KeyspaceRecord stored = standby.describe().join();
            assertThat(succeed(
                            cluster,
                            "keyspace mirror shop-standby --source shop --once --from-cluster " + cluster.endpoints()))
                    .contains("continues after revision " + stored.getRevision());
            assertThat(standby.describe().join())
                    .extracting(KeyspaceRecord::getId, KeyspaceRecord::getRevision)
                    .containsExactly(stored.getId(), stored.getRevision() + 1);
        }
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options.withTls(true))) {
            boolean isDated = datesCertificates(cluster);
            KeyspaceCalls shop = Shards.of(cluster.client()).keyspace("shop", PATIENCE);
            if (release.hasFeedAndFormerShop()) {
                Instant beforeDeletion =
                        Instant.parse(release.lines("mirrors-former-owner.txt").getFirst());
                assertThat(readShop(cluster, beforeDeletion)).contains(isDated ? "was issued before" : "another owner");
            }
            if (release.hasFeedAndFormerShop() && !isDated) {
                assertThat(readShop(cluster, Instant.now())).contains("another owner");
                new KeyspaceLives(cluster.client().admin(), shop).acceptCertificates(true);
                long version = cluster.manager("n1").state().access().version();
                EmbeddedCluster.await(
                        PATIENCE, () -> cluster.server("n1").access().storedVersion() >= version, () -> "the rules");
            }
            CertificateClient app = new CertificateClient(cluster.tlsDirectory(), "shop/app");
            assertThat(ShopData.READS)
                    .map(read -> ShopData.result(app.post(ShopData.ETCD, read)))
                    .isEqualTo(access);

            Instant beforeFence = Instant.now();
            long fence = KeyspaceMirrors.fenceOf(
                    KeyspaceMirror.newBuilder().setTag(1).build());
            shop.administer(
                            shop.describe().join().getId(),
                            KeyspaceAdminOp.newBuilder().setRaise(KeyspaceMirrors.alarmOf(fence)))
                    .join();
            long fencedMillis = shop.describe().join().getFencedWallMillis();
            EmbeddedCluster.await(PATIENCE, () -> System.currentTimeMillis() > fencedMillis, () -> "a later time");
            assertThat(readShop(cluster, beforeFence)).contains(isDated ? access.getFirst() : "another owner");
            assertThat(readShop(cluster, Instant.now())).contains(isDated ? "was issued after" : "another owner");
        }
    }

    private static boolean datesCertificates(EmbeddedCluster cluster) {
        return !Feature.CONFIRMED_KEYSPACES.isActive(
                Shards.of(cluster.client()).map().activeLevel());
    }

    /** Reads with a certificate of this time that has no keyspace id. */
    private static String readShop(EmbeddedCluster cluster, Instant issued)
            throws IOException, GeneralSecurityException {
        return ShopData.result(new CertificateClient(cluster.tlsDirectory(), "shop/app", issued)
                .post(ShopData.ETCD, ShopData.READS.getFirst()));
    }

    private static EmbeddedClusterOptions nodeWithMirrors(Release release, Path directory) throws IOException {
        release.unzip("mirrors", directory, true);
        Path bootIdFile = Files.writeString(directory.resolve("boot-id"), "fixture");
        return EmbeddedClusterOptions.ofNodes(1)
                .withShards(2)
                .withDirectory(directory)
                .withServerSetting("resp.port", "+4")
                .withServerSetting("etcd.port", "+5")
                .withServerSetting("boot-id-file", bootIdFile.toString());
    }

    private static void assertRestores(Path archive, String at, List<String> expected) {
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofNodes(1)
                .withShards(1)
                .withServerSetting("etcd.port", "0")
                .withServerSetting("restore", archive.toString());
        try (EmbeddedCluster cluster =
                EmbeddedCluster.start(at.isEmpty() ? options : options.withServerSetting("at", at))) {
            EmbeddedCluster.await(
                    PATIENCE,
                    () -> !Restore.isPending(Shards.of(cluster.client()), PATIENCE),
                    () -> "the end of the restore");
            String etcd = Objects.requireNonNull(
                    cluster.server(cluster.runningServers().get(0))
                            .gateway()
                            .addresses()
                            .get("etcd"));
            assertThat(new RecoveryData(cluster.client(), etcd).describe()).isEqualTo(expected);
        }
    }

    private static String succeed(EmbeddedCluster cluster, String command) {
        Commands.Result result = Commands.run(command + " --endpoints " + cluster.endpoints());
        assertThat(result.exitCode()).as(result.output()).isZero();
        return result.output();
    }

    private static EmbeddedCluster startForRestore(Path backup) throws IOException {
        Manifest manifest = Backup.check(backup, Progress.NONE).manifest();
        return EmbeddedCluster.startForRestore(
                EmbeddedClusterOptions.ofServers(1)
                        .withManagers(1)
                        .withShards(2)
                        .withServerSetting("resp.port", "0")
                        .withServerSetting("etcd.port", "0")
                        .withServerSetting("etcd.keyspace-ports", TenantData.NAME + "=0"),
                manifest.id(),
                manifest.restoreRevision());
    }

    /** A client may get its first shard map from a process that has not yet learned or replayed the last changes. */
    private static void awaitRecordedMap(RingKvClient client, List<String> state) {
        EmbeddedCluster.await(
                PATIENCE,
                () -> state.containsAll(StoredData.describeMap(client)),
                () -> "the shard map is " + StoredData.describeMap(client));
    }

    private static void restore(EmbeddedCluster cluster, Path backup) {
        Commands.Result result = Commands.run("cluster bootstrap --servers 1 --restore " + backup + " --managers "
                + cluster.manager("m1").self().clientAddress());
        assertThat(result.exitCode()).as(result.output()).isZero();
    }

    /** The keys are unlocked, and only the committed transaction has set its two keys to 1. */
    private static void assertInterruptedTransactionsHaveEnded(BlockingRingKvClient client) {
        assertThat(StoredData.keyOnEachShard(client, Level2Data.COMMITTED))
                .map(key -> client.increment(key, 10, LongTimeouts.WRITE).value())
                .containsExactly(11L, 11L, 10L);
        assertThat(StoredData.keyOnEachShard(client, Level2Data.UNDECIDED))
                .map(key -> client.increment(key, 10, LongTimeouts.WRITE).value())
                .containsOnly(10L);
    }

    private static void assertUserHasPasswordAndRights(EmbeddedCluster cluster) {
        cluster.enableAuthentication();
        // Each process that the client calls hashes the password, which takes seconds without the C2 JIT compiler.
        String leader = cluster.server(cluster.leaderOf(Bytes.utf8("early/0")))
                .addresses()
                .client();
        try (RingKvClient user = RingKvClient.connect(ClientOptions.builder()
                .endpoints(leader)
                .credentials(Credentials.password("ada", "fixture-password"))
                .build())) {
            assertThat(user.blocking().get("early/0", LongTimeouts.READ).entry())
                    .isPresent();
            assertThatThrownBy(() -> user.blocking().put("early/0", "x", LongTimeouts.WRITE))
                    .hasMessageContaining("PERMISSION_DENIED");
        }
    }

    /** Raises the data to the newest format, in which it must survive a restart too. */
    private static void upgrade(EmbeddedCluster cluster, Path directory, List<String> state, boolean restarts) {
        Commands.upgrade(cluster.endpoints());
        for (String name : List.of("m1", "m2", "m3", "s1", "s2", "s3", "s4")) {
            Path identity = directory.resolve(name).resolve("identity");
            EmbeddedCluster.await(
                    PATIENCE,
                    () -> Commands.read(identity).contains("format: " + FeatureLevel.HIGHEST + "\n"),
                    () -> Commands.read(identity));
        }
        if (restarts) {
            List<String> names = Stream.concat(cluster.runningServers().stream(), cluster.runningManagers().stream())
                    .toList();
            names.forEach(cluster::kill);
            cluster.restoreAll();
        }
        assertThat(StoredData.describe(cluster.client()))
                .as("after the upgrade")
                .containsExactlyElementsOf(state);
    }
}
