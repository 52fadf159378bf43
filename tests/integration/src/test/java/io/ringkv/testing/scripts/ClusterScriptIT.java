package io.ringkv.testing.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.scripts.FreshMachine.Finished;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What {@code scripts/cluster} starts and waits for, with stand-ins for the processes. */
@EnabledOnOs(OS.LINUX)
@Tag("system")
final class ClusterScriptIT {
    /** Processes run until they are killed, except s21. Waiting commands return at once, unless they wait for s21. */
    private static final String LAUNCHER = """
        case "$1 ${3:-}" in
          'server s21') echo 'SERVER_REMOVED: it was removed' >&2; exit 79 ;;
          server* | node* | manager*) exec sleep 60 ;;
          wait*) case "$*" in *:7600*) exec sleep 60 ;; esac ;;
        esac
        """;

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @SuppressWarnings("NullAway.Init") // set before each test
    private FreshMachine machine;

    @BeforeEach
    void haveAMachine() throws IOException {
        machine = new FreshMachine(directory, "ID=debian\n", 0).script("ringkv", LAUNCHER);
    }

    @AfterEach
    void destroy() throws Exception {
        machine.run("cluster", "destroy", "--yes");
    }

    @Test
    void upStartsAProcessForEachMemberThenCreatesTheClusterAndWaits() throws Exception {
        Finished up = machine.run(
                "cluster", "up", "--servers", "2", "--managers", "1", "--shards", "4", "--auto-split", "off");

        assertThat(up.exitCode()).as(up.err()).isZero();
        assertThat(up.out()).isEqualTo("127.0.0.1:7400,127.0.0.1:7410,127.0.0.1:8400\n");
        assertThat(calls("manager"))
                .singleElement()
                .satisfies(call -> assertThat(call).contains("--label m1 ", "--base-port 8400", "down-after=10s"));
        assertThat(calls("server"))
                .satisfiesExactlyInAnyOrder(
                        call -> assertThat(call).contains("--label s1 ", "--base-port 7400 --join 127.0.0.1:8400"),
                        call -> assertThat(call).contains("--label s2 ", "--base-port 7410"));
        assertThat(calls("cluster bootstrap"))
                .singleElement()
                .satisfies(call -> assertThat(call).contains("--servers 2", "--shards 4", "--auto-split off"));
        assertThat(calls("status --endpoints"))
                .singleElement()
                .satisfies(call -> assertThat(call).contains("--wait ready"));
    }

    @Test
    void upAgainStartsOnlyWhatDoesNotRunAndRefusesContradictions() throws Exception {
        up();
        machine.run("cluster", "kill", "s2");

        Finished again = machine.run("cluster", "up");
        Finished contradiction = machine.run("cluster", "up", "--per-jvm", "4");

        assertThat(again.exitCode()).as(again.err()).isZero();
        assertThat(calls("server --label s2")).hasSize(2);
        assertThat(calls("server --label s1")).hasSize(1);
        assertThat(contradiction.exitCode()).isEqualTo(2);
        assertThat(contradiction.err()).contains("--per-jvm 4 contradicts");
    }

    @Test
    void deliverTellsServersOfTheTestKitHowInstructionsArrive() throws Exception {
        machine.script("ringkv", LAUNCHER.replace("server* |", "lab* |"));
        assertThat(machine.run("cluster", "up", "--instructions").exitCode()).isZero();

        Finished held = machine.run("cluster", "deliver", "held", "servers");
        Finished wrong = machine.run("cluster", "deliver", "never", "s1");

        assertThat(held.exitCode()).as(held.err()).isZero();
        assertThat(wrong.exitCode()).isEqualTo(2);
        assertThat(calls("lab server --delivery"))
                .hasSize(3)
                .allSatisfy(call -> assertThat(Path.of(call.split(" ", -1)[4])).hasContent("held"));
    }

    @Test
    void startWaitsUntilWhatWasStartedHasJoined() throws Exception {
        up();

        Finished start = machine.run("cluster", "start", "s4", "s5", "m1");

        assertThat(start.exitCode()).as(start.err()).isZero();
        assertThat(start.err()).isEqualTo("m1 is already running\n");
        assertThat(calls("server --label s4"))
                .singleElement()
                .satisfies(call -> assertThat(call).contains("--base-port 7430"));
        assertThat(calls("wait"))
                .singleElement()
                .satisfies(call -> assertThat(call)
                        .contains("--for joined --members 127.0.0.1:7430,127.0.0.1:7440 --endpoints 127.0.0.1:7400,"));
        assertThat(machine.run("cluster", "start", "s7").err()).contains("the next new server would be s6");
    }

    @Test
    void startShowsTheLogOfAProcessThatExits() throws Exception {
        assertThat(machine.run("cluster", "up", "--servers", "20", "--managers", "1")
                        .exitCode())
                .isZero();

        Finished start = machine.run("cluster", "start", "s21");

        assertThat(start.exitCode()).isNotZero();
        assertThat(start.err()).contains("SERVER_REMOVED: it was removed");

        Finished up = machine.run("cluster", "up");
        assertThat(up.exitCode()).as(up.err()).isZero();
        assertThat(up.err()).contains("s21 was removed from the cluster: not started");
    }

    @Test
    void upSucceedsAlthoughAServerLearnsOnlyNowThatItWasRemoved() throws Exception {
        machine.script("ringkv", """
        case "$1 ${3:-}" in
          'server s2') echo 'SERVER_REMOVED: it was removed' >&2; exit 79 ;;
          server* | manager*) exec sleep 60 ;;
          status*) until grep -qs SERVER_REMOVED .ringkv/7400/s2/log; do sleep 0.1; done; sleep 1 ;;
        esac
        """);

        Finished up = machine.run("cluster", "up", "--servers", "2", "--managers", "1");

        assertThat(up.exitCode()).as(up.err()).isZero();
        assertThat(up.err()).contains("s2 was removed from the cluster", "Cluster is ready");
    }

    @Test
    void nodesGetTheSamePeersAndNoBootstrapAndLaterOnesJoin() throws Exception {
        String peers = "127.0.0.1:7400,127.0.0.1:7410,127.0.0.1:7420";

        assertThat(machine.run("cluster", "up", "--nodes", "3", "--shards", "4").out())
                .isEqualTo(peers + "\n");
        assertThat(calls("node"))
                .hasSize(3)
                .allMatch(call -> call.contains("--peers " + peers + " --initial-shards 4"));
        assertThat(calls("cluster bootstrap")).isEmpty();

        assertThat(machine.run("cluster", "start", "n4").exitCode()).isZero();
        assertThat(calls("node --label n4")).singleElement().asString().contains("--join " + peers);
        assertThat(machine.run("cluster", "kill", "s1").err()).contains("expected n1, n2");
        assertThat(machine.run("cluster", "down").exitCode()).isZero();
    }

    @Test
    void startDoesNotWaitForManagersThatDoNotRun() throws Exception {
        up();
        machine.run("cluster", "kill", "managers", "s2");

        Finished start = machine.run("cluster", "start", "s2");

        assertThat(start.exitCode()).isZero();
        assertThat(start.err()).contains("not waiting: the managers cannot elect a leader");
        assertThat(calls("wait")).isEmpty();
    }

    @Test
    void serversThatShareAProcessShareItsZoneAndAreKilledTogether() throws Exception {
        Finished up = machine.run("cluster", "up", "--servers", "5", "--managers", "1", "--per-jvm", "2");

        assertThat(up.exitCode()).as(up.err()).isZero();
        assertThat(up.err()).contains("p1 (s1 to s2), p2 (s3 to s4), p3 (s5)");
        assertThat(calls("servers"))
                .satisfiesExactlyInAnyOrder(
                        call -> assertThat(call).contains("--members s1,s2 ", "--zone p1 --base-port 7400"),
                        call -> assertThat(call).contains("--members s3,s4 ", "--zone p2 --base-port 7420"),
                        call -> assertThat(call).contains("--members s5 ", "--zone p3 --base-port 7440"));

        Finished kill = machine.run("cluster", "kill", "s4");
        assertThat(kill.exitCode()).isZero();
        assertThat(kill.err()).contains("s4 shares its process with other servers: this affects s3 to s4");
        assertThat(machine.run("cluster", "status").out())
                .containsPattern("p1 +running .* 7400 +s1 to s2")
                .containsPattern("p2 +stopped +- +7420 +s3 to s4");

        assertThat(machine.run("cluster", "start", "p2", "s6").exitCode()).isZero();
        assertThat(calls("server --label s6"))
                .singleElement()
                .satisfies(call -> assertThat(call).contains("--zone s6"));
        assertThat(calls("wait"))
                .singleElement()
                .satisfies(
                        call -> assertThat(call).contains("--members 127.0.0.1:7420,127.0.0.1:7430,127.0.0.1:7450 "));
    }

    @Test
    void ofManyProcessesStatusListsOnlyThoseThatDoNotRun() throws Exception {
        machine.run("cluster", "up", "--servers", "12", "--managers", "1");
        assertThat(calls("server"))
                .hasSize(12)
                .allSatisfy(call -> assertThat(call).contains("raft.election-timeout-max=2s", "manager.heartbeat=1s"));
        assertThat(calls("manager"))
                .allSatisfy(call -> assertThat(call)
                        .contains("raft.election-timeout-max=2s")
                        .doesNotContain("manager.heartbeat"));
        machine.run("cluster", "kill", "s7");
        machine.run("cluster", "pause", "s8");

        assertThat(machine.run("cluster", "status").out())
                .contains("12 of 13 processes are running.")
                .containsPattern("s7 +stopped")
                .containsPattern("s8 +paused")
                .doesNotContain("s1 ");
    }

    /** A backup copy of a server's directory must not be started as a server. */
    @Test
    void copiesOfDirectoriesAreNoMembers() throws Exception {
        up();
        Path cluster = directory.resolve("tree/.ringkv/7400");
        for (String copy : List.of("s2.bak", "s9-old", "m1.bak")) {
            Files.createDirectory(cluster.resolve(copy));
        }

        Finished status = machine.run("cluster", "status");

        assertThat(status.exitCode()).as(status.err()).isZero();
        assertThat(status.out()).contains("s3 ").doesNotContain("bak", "old");
        assertThat(status.err()).isEmpty();
    }

    @Test
    void whatIsNoIdIsRefused() throws Exception {
        up();

        for (String command : List.of("kill", "stop", "start", "pause", "logs")) {
            Finished refused = machine.run("cluster", command, "x1");
            assertThat(refused.exitCode()).as(command).isEqualTo(2);
            assertThat(refused.err()).contains("'x1' is not a valid ID");
        }
    }

    @Test
    void networksOfTheirOwnAreForRootAndSaySo() throws Exception {
        FreshMachine other =
                new FreshMachine(directory.resolve("user"), "ID=debian\n", 1000).script("ringkv", LAUNCHER);

        Finished can = other.run("cluster", "can", "networks");
        Finished up = other.run("cluster", "up", "--networks");

        assertThat(can.exitCode()).isNotZero();
        assertThat(can.err()).isEqualTo("--networks needs root\n");
        assertThat(up.exitCode()).isNotZero();
        assertThat(up.err()).contains("needs root", "--networks is not possible here");
        assertThat(machine.run("cluster", "can", "fly").exitCode()).isEqualTo(2);
    }

    @Test
    void someFaultsAreOnlyForAClusterThatWasMadeForThem() throws Exception {
        up();

        for (String words : List.of(
                "--networks cut s1:s2",
                "--networks slow 64kbit s1",
                "--networks lossy 20 s1",
                "--networks delay 100 s1",
                "--networks heal",
                "--disks fill 92 s1",
                "--disks fail-disk s1",
                "--disks power-off s1",
                "--clocks clock +60 s1",
                "--syncs sync 300 s1")) {
            String[] parts = words.split(" ", 2);
            Finished refused = machine.run("cluster", parts[1].split(" ", -1));
            assertThat(refused.exitCode()).as(words).isEqualTo(2);
            assertThat(refused.err()).contains(" needs a cluster that was created with " + parts[0]);
        }
    }

    @Test
    void healChecksItsLinksAndRestartsNoProcess() throws Exception {
        up();
        set("NETWORK", "999"); // beyond the numbers of real clusters
        machine.program("ip", "true");

        Finished all = machine.run("cluster", "heal");
        Finished malformed = machine.run("cluster", "heal", "s1");
        Finished oneLink = machine.run("cluster", "heal", "s1:s2");

        assertThat(all.exitCode()).as(all.err()).isZero();
        assertThat(malformed.exitCode()).isEqualTo(2);
        assertThat(malformed.err()).contains("'s1' is not a link");
        assertThat(oneLink.err()).contains("'s2' is not a member that has been started");
        assertThat(calls("server")).hasSize(3);
    }

    @Test
    void helpGroupsTheCommands() throws Exception {
        assertThat(machine.run("cluster", "--help").out())
                .containsSubsequence("Run a cluster:", "  up ", "  destroy ", "Inject faults:", "  kill ", "  heal ");
    }

    /** A clock must stop drifting once it is reset. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void setsAClockOnUntilItIsSetRight() throws Exception {
        up();
        set("CLOCKS", "yes");
        Path clock = directory.resolve("tree/.ringkv/7400/s1/clock");

        Finished twice = machine.run("cluster", "clock", "x2", "s1");
        assertThat(twice.exitCode()).as(twice.err()).isZero();
        EmbeddedCluster.await(
                TIMEOUT,
                () -> Files.exists(clock) && Double.parseDouble(read(clock)) > 0.5,
                () -> "it does not run faster");
        Finished half = machine.run("cluster", "clock", "x0.5", "s1");
        assertThat(half.exitCode()).as(half.err()).isZero();
        EmbeddedCluster.await(TIMEOUT, () -> Double.parseDouble(read(clock)) < -0.1, () -> "it does not run slower");

        assertThat(machine.run("cluster", "clock", "+0", "s1").exitCode()).isZero();
        assertThat(read(clock)).isEqualTo("+0");
        assertThat(clock.resolveSibling("clock.rate")).doesNotExist();
    }

    private static String read(Path file) {
        try {
            return Files.readString(file).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** If a member's disk is not mounted, a disk fault must not hit the file system that holds the cluster. */
    @Test
    void doesNothingToTheDiskThatHoldsTheCluster() throws Exception {
        up();
        machine.run("cluster", "kill", "s1");
        set("DISKS", "yes");
        machine.program("mountpoint", "exit 1").program("perl", "true").program("df", "true");

        Finished powerOff = machine.run("cluster", "power-off", "s1");
        Finished fill = machine.run("cluster", "fill", "100", "s1");

        assertThat(powerOff.exitCode()).as(powerOff.err()).isZero();
        assertThat(fill.exitCode()).isEqualTo(1);
        assertThat(fill.err()).contains("s1 has no disk while it is down");
        assertThat(machine.calls()).noneMatch(call -> call.startsWith("perl ") || call.startsWith("df "));
    }

    /** While a cluster was down, another one took its network number. They must not share the network. */
    @Test
    void leavesTheNetworkOfAnotherClusterAlone() throws Exception {
        up();
        set("NETWORK", "7");
        machine.program("ip", "echo '    alias /another/one'");

        Finished up = machine.run("cluster", "up");

        assertThat(up.exitCode()).isEqualTo(1);
        assertThat(up.err()).contains("is used by the one in /another/one");
        assertThat(machine.calls()).noneMatch(call -> call.startsWith("ip link set"));
    }

    /** A different spelling of the directory must not make the network look foreign, or leave it behind. */
    @Test
    void knowsItsNetworkHoweverItsDirectoryIsSpelled() throws Exception {
        up();
        set("NETWORK", "7");
        machine.program("ip", "echo '    alias " + directory.resolve("tree") + "/./.ringkv/7400'");

        Finished start = machine.run("cluster", "start", "s1");
        Finished destroy = machine.run("cluster", "destroy", "--yes", "--dir", ".ringkv/7400/");

        assertThat(start.exitCode()).as(start.err()).isZero();
        assertThat(destroy.exitCode()).as(destroy.err()).isZero();
        assertThat(machine.calls()).contains("ip link delete rk-lab-7");
    }

    /** A server that the lab restarts must not inherit the lab's heap and settings. */
    @Test
    void whatIsStartedLaterGetsTheSettingsOfTheCluster() throws Exception {
        String options = "-Da='1 2' -Db=\"$HOME\"\n -Dc=\\";
        machine.script("ringkv", "env -0 | grep -z '^RINGKV' | sort -z >\"$1 ${3:-}\"\n" + LAUNCHER)
                .variable("RINGKV_HEAP", "4g")
                .variable("RINGKV_JAVA_OPTS", options)
                .variable("CLUSTER_SERVER_COMMAND", "server --sabotage x");
        up();
        machine.run("cluster", "kill", "s2");

        machine.variable("RINGKV_HEAP", "")
                .variable("RINGKV_JAVA_OPTS", "-Dlab")
                .variable("RINGKV_DOWN_AFTER", "1s")
                .variable("RINGKV_OUT_TERMINAL", "1")
                .variable("CLUSTER_SERVER_COMMAND", "");
        Finished start = machine.run("cluster", "start", "s2");

        assertThat(start.exitCode()).as(start.err()).isZero();
        assertThat(calls("server --sabotage x --label s2")).hasSize(2);
        assertThat(read(directory.resolve("tree/server x")).split("\0"))
                .contains("RINGKV_HEAP=4g", "RINGKV_JAVA_OPTS=" + options)
                .noneMatch(variable -> variable.startsWith("RINGKV_DOWN_AFTER"));
    }

    @Test
    void upRestartsTheProcessesOnlyIfTheirSettingsHaveChanged() throws Exception {
        machine.variable("RINGKV_RESP_PORT", "+4");
        up();
        Path pidFile = directory.resolve("tree/.ringkv/7400/s1/pid");
        String first = read(pidFile);
        up();
        assertThat(read(pidFile)).isEqualTo(first);

        Finished changed = machine.variable("RINGKV_ETCD_PORT", "+5").run("cluster", "up");

        assertThat(changed.exitCode()).as(changed.err()).isZero();
        assertThat(changed.err()).contains("Restarting", "RINGKV_ETCD_PORT").doesNotContain("RINGKV_RESP_PORT");
        assertThat(read(pidFile)).isNotEqualTo(first);
        assertThat(read(directory.resolve("tree/.ringkv/7400/environment"))).contains("RINGKV_ETCD_PORT=+5");
    }

    /** Changes how the cluster was made. */
    private void set(String name, String value) throws IOException {
        Path settings = directory.resolve("tree/.ringkv/7400/cluster.env");
        Files.writeString(settings, Files.readString(settings).replaceAll("(?m)^" + name + "=.*$", name + "=" + value));
    }

    private void up() throws Exception {
        Finished up = machine.run("cluster", "up", "--managers", "1");
        assertThat(up.exitCode()).as(up.err()).isZero();
    }

    private List<String> calls(String command) throws IOException {
        return machine.calls().stream()
                .filter(call -> call.startsWith("ringkv " + command + " "))
                .toList();
    }
}
