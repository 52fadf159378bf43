package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Await;
import io.ringkv.common.Prerequisites;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import io.ringkv.testing.process.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** etcdctl, and with it the Go client and its recipes, on all servers of a cluster. */
@Tag("system")
@RingKvTest(servers = 3, managers = 1, shards = 2, settings = "etcd.port=0")
final class EtcdctlIT {
    private final List<String> addresses;
    private final Path directory;

    EtcdctlIT(EmbeddedCluster cluster, @TempDir Path directory) {
        this.addresses = Stream.of("s1", "s2", "s3")
                .map(server -> address(cluster, server))
                .toList();
        this.directory = directory;
    }

    static String address(EmbeddedCluster cluster, String server) {
        return Objects.requireNonNull(
                cluster.server(server).gateway().addresses().get("etcd"));
    }

    @Test
    void findsEveryMemberHealthy() {
        Await.until("all servers are members", () -> addresses.stream().allMatch(run("member list")::contains));
        assertThat(run("endpoint health --cluster").lines()).hasSize(3).allMatch(line -> line.contains("is healthy"));
        assertThat(run("endpoint status").lines()).hasSize(3).allMatch(line -> line.contains("3.5.24"));
    }

    @Test
    void readsThePastUntilItIsCompacted() {
        long first = put("past old");
        long second = put("past new");
        assertThat(run("get past --rev " + first)).isEqualTo("past\nold\n");

        assertThat(run("compaction " + second)).contains("compacted revision " + second);

        assertThat(failure("get past --rev " + first)).contains("required revision has been compacted");
        assertThat(failure("watch past --rev " + first)).contains("required revision has been compacted");
        try (CommandRun watch = start("watch past --rev " + second)) {
            awaitOutput(watch, "PUT\npast\nnew\n");
        }
    }

    @Test
    void aWatchSeesALeaseExpire() {
        String lease = run("lease grant 5").split(" ", -1)[1];
        long revision = put("service/web up --lease " + lease);

        try (CommandRun watch = start("watch --prefix service/ --prev-kv --rev " + revision)) {
            awaitOutput(watch, "PUT\nservice/web\nup\nDELETE\nservice/web\nup\n");
        }
        assertThat(run("lease timetolive " + lease)).contains("already expired");
    }

    @Test
    void aLockLetsOneCommandRunAtATime() throws IOException {
        Path counter = Files.writeString(directory.resolve("counter"), "0");
        List<CommandRun> holders = Stream.generate(() -> start(
                        "lock --ttl 60 job -- sh -c", "n=$(cat \"$0\"); echo $((n + 1)) >\"$0\"", counter.toString()))
                .limit(16)
                .toList();
        try {
            holders.forEach(
                    holder -> assertThat(holder.exitCode()).as(holder.said()).isZero());
        } finally {
            holders.forEach(CommandRun::close);
        }
        assertThat(counter).hasContent("16");
        assertThat(run("get --prefix job/")).isEmpty();
    }

    @Test
    void theNextCandidateLeadsWhenTheLeaderResigns() {
        try (CommandRun first = start("elect office ann")) {
            awaitOutput(first, "ann");
            try (CommandRun second = start("elect office bob")) {
                Await.until(
                        "bob is a candidate", () -> run("get --prefix office/").contains("bob"));
                assertThat(second.out()).isEmpty();
                first.process().destroy();
                awaitOutput(second, "bob");
            }
        }
    }

    @Test
    void anUnsupportedCommandNamesItsReplacement() {
        assertThat(failure("member remove 1")).contains("Unimplemented", "ringkv server remove");
    }

    @Test
    void twoTenantsCannotReadWatchOrDisturbEachOther(EmbeddedCluster cluster) {
        run("user add root:secret");
        run("user grant-role root root");
        for (String tenant : List.of("ann", "bob")) {
            run("user add " + tenant + ":pw");
            run("role add " + tenant);
            run("role grant-permission " + tenant + " readwrite /" + tenant + "/ --prefix");
            run("user grant-role " + tenant + " " + tenant);
        }
        long version = cluster.manager("m1").state().access().version();
        Await.until(
                "all servers have stored the users",
                () -> cluster.runningServers().stream()
                        .allMatch(server -> cluster.server(server).access().storedVersion() == version));
        run("auth enable");
        try {
            String lease = run("--user ann:pw lease grant 900").split(" ", -1)[1];
            assertThat(failure("--user bob:pw put /bob/k v --lease " + lease)).contains("permission denied");
            run("--user ann:pw put /ann/k v --lease " + lease);
            run("--user bob:pw put /bob/k v");

            assertThat(failure("get /ann/k")).contains("user name is empty");
            for (String command : List.of(
                    "get /ann/k",
                    "get --prefix /",
                    "put /ann/k w",
                    "del --prefix /ann/",
                    "watch --prefix /ann/",
                    "put /bob/k v --lease " + lease,
                    "lease keep-alive --once " + lease,
                    "lease timetolive --keys " + lease,
                    "lease revoke " + lease,
                    "compaction 1",
                    "user grant-role bob ann",
                    "auth disable")) {
                assertThat(failure("--user bob:pw " + command)).as(command).contains("permission denied");
            }
            assertThat(run("--user root:secret del --prefix /bob/")).isEqualTo("1\n");
            assertThat(run("--user ann:pw get --prefix /ann/")).isEqualTo("/ann/k\nv\n");
        } finally {
            run("--user root:secret auth disable");
        }
    }

    @Test
    @RingKvTest(servers = 3, managers = 1, shards = 1, settings = "etcd.port=0")
    void authenticationIsNotEnabledWhileAServerCouldReturnWithoutIt(EmbeddedCluster cluster) {
        EtcdctlIT own = new EtcdctlIT(cluster, directory);
        own.run("put k v");
        cluster.stop("s3");
        own.run("user add root:secret");
        own.run("user grant-role root root");

        assertThat(own.failure("auth enable")).contains("could restart without authentication", "s3");
    }

    private static void awaitOutput(CommandRun run, String text) {
        Await.until("etcdctl prints " + text, () -> run.out().contains(text), run::said);
    }

    private long put(String arguments) {
        return Long.parseLong(
                run("put --write-out json " + arguments).replaceFirst("(?s).*\"revision\":(\\d+).*", "$1"));
    }

    private String run(String words) {
        try (CommandRun run = start(words)) {
            assertThat(run.exitCode()).as(run.said()).isZero();
            return run.said();
        }
    }

    private String failure(String words) {
        try (CommandRun run = start(words)) {
            assertThat(run.exitCode()).as(run.said()).isNotZero();
            return run.err();
        }
    }

    private CommandRun start(String words, String... more) {
        List<String> command = new ArrayList<>(List.of(
                Prerequisites.program("etcdctl").toString(),
                "--endpoints=" + String.join(",", addresses),
                "--dial-timeout=60s",
                "--command-timeout=60s"));
        command.addAll(List.of(words.split(" ", -1)));
        command.addAll(List.of(more));
        return CommandRun.start(directory, Map.of(), command);
    }
}
