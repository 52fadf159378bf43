package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.LeaseGrpc;
import io.ringkv.client.ReadOptions;
import io.ringkv.common.Prerequisites;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.process.ClusterPorts;
import io.ringkv.testing.process.CommandRun;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/** Two real instances of Patroni and PostgreSQL elect their primary through the etcd port. */
@Tag("system")
@EnabledOnOs(OS.LINUX)
final class PatroniIT {
    private static final Duration PATIENCE = Duration.ofMinutes(4);

    @SuppressWarnings("InlineFormatString")
    private static final String CONFIG = """
            scope: shop
            name: %1$s
            restapi: {listen: '127.0.0.1:%2$d', connect_address: '127.0.0.1:%2$d'}
            etcd3: {%4$s}
            bootstrap:
              dcs: {ttl: 30, loop_wait: 2, retry_timeout: 12}
              initdb: [no-sync, {auth: trust}, {locale: C}]
            postgresql:
              listen: 127.0.0.1:%3$d
              connect_address: 127.0.0.1:%3$d
              data_dir: %5$s/%1$s
              pgpass: %5$s/%1$s.pgpass
              bin_dir: %6$s
              parameters: {unix_socket_directories: '%5$s'}
              basebackup: {checkpoint: fast}
              authentication: {superuser: {username: postgres}, replication: {username: replicator}}
            """;

    private final Path directory;
    private final Path binaries;

    PatroniIT(@TempDir(factory = SharedDirectory.class) Path directory) {
        this.directory = directory;
        Prerequisites.program("patroni");
        File[] versions = new File("/usr/lib/postgresql").listFiles(each -> new File(each, "bin/postgres").exists());
        Prerequisites.require(
                versions != null && versions.length > 0, "PostgreSQL is missing; run scripts/install-test-programs");
        this.binaries = Objects.requireNonNull(versions)[0].toPath().resolve("bin");
    }

    /** PostgreSQL does not run as root, and its user may not be able to reach the build's directories. */
    static final class SharedDirectory implements TempDirFactory {
        @Override
        public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
                throws IOException {
            Path created = Files.createTempDirectory(Path.of("/tmp"), "patroni");
            return isRoot()
                    ? Files.setOwner(
                            created,
                            created.getFileSystem()
                                    .getUserPrincipalLookupService()
                                    .lookupPrincipalByName("postgres"))
                    : created;
        }
    }

    private static boolean isRoot() {
        return System.getProperty("user.name").equals("root");
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void theReplicaTakesOverAfterTheKeyspacesLeaderAndThePrimaryHaveDied() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(3)
                        .withManagers(1)
                        .withShards(1)
                        .withServerSetting("etcd.port", "0"));
                Instance first = new Instance("first", "hosts: '" + String.join(",", addressesOf(cluster)) + "'")) {
            first.await("create table if not exists orders as select 'before' as note; table orders", "before");
            try (Instance second = new Instance("second", "hosts: '" + String.join(",", addressesOf(cluster)) + "'")) {
                second.await("table orders", "before");

                long leader = cluster.client()
                        .blocking()
                        .status(ReadOptions.defaults())
                        .getShards(0)
                        .getLeader();
                cluster.kill(cluster.runningServers().stream()
                        .filter(name -> cluster.server(name).id().value() == leader)
                        .findFirst()
                        .orElse("s1"));
                assertThat(second.ask("select pg_is_in_recovery()")).isEqualTo("t");
                first.kill();

                // Only the expiry of the first one's lease lets the second one write.
                second.await("update orders set note = 'after' returning note", "after");
                String survivor = EtcdctlIT.address(
                        cluster, cluster.runningServers().iterator().next());
                assertThat(EtcdProcess.etcdctl(directory, survivor, "get /service/shop/leader --print-value-only"))
                        .isEqualTo("second\n");
            }
        }
    }

    @Test
    @Tag("soak")
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void thePrimaryStaysWhileItsStoreMovesFromEtcd() throws Exception {
        List<EtcdProcess> members = EtcdProcess.three(directory);
        List<String> addresses = members.stream().map(member -> member.address).toList();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        EmbeddedClusterOptions.ofNodes(3).withShards(1).withServerSetting("etcd.port", "0"));
                PortClient port =
                        new PortClient(cluster, cluster.runningServers().get(0), "etcd");
                TcpProxy proxy = new TcpProxy(addresses);
                Instance first = new Instance("first", "use_proxies: true, hosts: '" + proxy.address() + "'")) {
            first.await("create table if not exists orders as select 'before' as note; table orders", "before");
            try (Instance second = new Instance("second", "use_proxies: true, hosts: '" + proxy.address() + "'");
                    RunningMirror mirror = new RunningMirror(cluster, "--from-etcd " + String.join(",", addresses))) {
                second.await("table orders", "before");
                mirror.await("default", keyspace -> true);
                String started = first.ask("select pg_postmaster_start_time()");
                String lock = "key: '/service/shop/leader' serializable: true";
                KeyValue held = port.ask(KVGrpc.getRangeMethod(), lock).getKvs(0);

                PortClient.command(cluster, 0, "keyspace promote");
                proxy.switchTo(addressesOf(cluster));
                members.forEach(EtcdProcess::close);

                // Once a lease that is longer than Patroni's has expired, only renewals can have kept the lock.
                long timer =
                        port.ask(LeaseGrpc.getLeaseGrantMethod(), "TTL: 33").getID();
                EmbeddedCluster.await(
                        PATIENCE,
                        () -> port.ask(LeaseGrpc.getLeaseTimeToLiveMethod(), "ID: " + timer)
                                        .getTTL()
                                < 0,
                        first.patroni::said);
                assertThat(port.ask(KVGrpc.getRangeMethod(), lock).getKvsList())
                        .as(first.patroni::said)
                        .containsExactly(held);
                assertThat(first.ask("update orders set note = 'after' returning pg_postmaster_start_time()"))
                        .isEqualTo(started);
                second.await("table orders", "after");
                assertThat(first.patroni.said()).doesNotContainIgnoringCase("demot");
            }
        } finally {
            members.forEach(EtcdProcess::close);
        }
    }

    private static List<String> addressesOf(EmbeddedCluster cluster) {
        return cluster.runningServers().stream()
                .map(server -> EtcdctlIT.address(cluster, server))
                .toList();
    }

    private final class Instance implements AutoCloseable {
        private final Path data;
        private final int port = ClusterPorts.freeBase("127.0.0.1");
        private final CommandRun patroni;

        Instance(String name, String store) throws IOException {
            data = directory.resolve(name);

            Path config = Files.writeString(
                    directory.resolve(name + ".yml"),
                    CONFIG.formatted(name, port + 1, port, store, directory, binaries));
            Files.setPosixFilePermissions(config, PosixFilePermissions.fromString("rw-r--r--"));
            patroni = start(Prerequisites.program("patroni").toString(), config.toString());
        }

        private CommandRun start(String... words) {
            List<String> command = new ArrayList<>(List.of("env", "--chdir=" + directory, "HOME=" + directory));
            if (isRoot()) {
                command.addAll(List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"));
            }
            command.addAll(List.of(words));
            return CommandRun.start(directory, Map.of(), command);
        }

        /** Returns the rows, or nothing after a failure. */
        String ask(String query) {
            try (CommandRun run = start(
                    binaries.resolve("psql").toString(),
                    "host=127.0.0.1 user=postgres connect_timeout=30 port=" + port,
                    "-qAtc",
                    query)) {
                return run.exitCode() == 0 ? run.out().strip() : "";
            }
        }

        void await(String query, String rows) {
            EmbeddedCluster.await(PATIENCE, () -> ask(query).equals(rows), patroni::said);
        }

        /** Like a crash of its host, it gives Patroni no time to release its lock. */
        void kill() {
            patroni.close();
            patroni.exitCode();
            try (CommandRun run =
                    start(binaries.resolve("pg_ctl").toString(), "stop", "--mode=immediate", "--pgdata=" + data)) {
                run.exitCode();
            }
        }

        @Override
        public void close() {
            kill();
        }
    }
}
