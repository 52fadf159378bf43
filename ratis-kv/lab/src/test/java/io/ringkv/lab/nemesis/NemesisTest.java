package io.ringkv.lab.nemesis;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.lab.FakeStore;
import io.ringkv.lab.run.Recorder;
import io.ringkv.lab.schedule.Fault;
import io.ringkv.lab.schedule.FaultKind;
import io.ringkv.lab.schedule.Target;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What was done to a cluster is undone, whatever fails; with a stand-in for {@code scripts/cluster}. */
@EnabledOnOs(OS.LINUX)
final class NemesisTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Records its calls. A command fails while the file "fail COMMAND" exists, or once if that file says so. */
    private static final String SCRIPT = """
            #!/bin/sh
            cd "$(dirname "$0")"
            all="$*"
            words=${all%% --dir *}
            echo "$words" >>calls
            echo "$$ $(cut -d' ' -f6 /proc/$$/stat)" >>sessions
            [ -e "fail $words" ] || exit 0
            [ "$(cat "fail $words")" != once ] || rm "fail $words"
            exit 1
            """;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @SuppressWarnings("NullAway.Init") // set before each test
    private ProcessCluster cluster;

    private final FakeStore store = new FakeStore();
    private final List<Nemesis> started = new ArrayList<>();

    @BeforeEach
    void haveAScript() throws IOException {
        Path script = Files.writeString(directory.resolve("cluster"), SCRIPT);
        assertThat(script.toFile().setExecutable(true)).isTrue();
        cluster = new ProcessCluster(script, directory, directory.resolve("output"), Map.of());
    }

    /** A script that still runs would write into the directory while JUnit deletes it. */
    @AfterEach
    void awaitTheNemesis() {
        started.forEach(Nemesis::abort);
    }

    /** One fault after the other, each on the next server. */
    private Nemesis nemesis(FaultKind... kinds) {
        List<Fault> schedule = IntStream.range(0, kinds.length)
                .mapToObj(i -> new Fault(
                        kinds[i],
                        "",
                        kinds[i] == FaultKind.RESTART ? Target.ALL_SERVERS : Target.SERVER,
                        i,
                        2L * i,
                        2L * i + 1))
                .toList();
        return nemesis(schedule);
    }

    private Nemesis nemesis(List<Fault> schedule) {
        Nemesis nemesis = new Nemesis(
                        cluster, schedule, store.client(), Optional.empty(), MemberIds.first(3, 1), said -> {})
                .withRetryPause(Duration.ZERO);
        nemesis.start(new Recorder(1_000));
        started.add(nemesis);
        return nemesis;
    }

    private void fail(String words, String howOften) throws IOException {
        Files.writeString(directory.resolve("fail " + words), howOften);
    }

    private List<String> calls() {
        try {
            Path calls = directory.resolve("calls");
            return Files.exists(calls) ? Files.readAllLines(calls) : List.of();
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    private void awaitCall(String words) {
        EmbeddedCluster.await(TIMEOUT, () -> calls().contains(words), () -> words + " does not come: " + calls());
    }

    /** One failed command must not stop fault injection for the rest of a long run. */
    @Test
    void undoesAFaultThatFailedAndGoesOnWithTheNext() throws IOException {
        fail("kill s1", "always");

        Nemesis nemesis = nemesis(FaultKind.KILL, FaultKind.KILL);
        awaitCall("start s2");
        nemesis.heal();

        assertThat(calls()).containsExactly("kill s1", "start s1", "kill s2", "start s2");
        assertThat(nemesis.problems()).singleElement().asString().startsWith("kill s1 could not be injected");
        assertThat(nemesis.isStuck()).isFalse();
    }

    @Test
    void undoesAgainWhatCouldNotBeUndoneAtOnce() throws IOException {
        fail("resume s1", "once");

        Nemesis nemesis = nemesis(FaultKind.PAUSE, FaultKind.KILL);
        awaitCall("start s2");
        nemesis.heal();

        assertThat(calls()).containsExactly("pause s1", "resume s1", "resume s1", "kill s2", "start s2");
        assertThat(nemesis.problems()).isEmpty();
    }

    /** If the nemesis thread has given up, the user's cluster must not stay broken when the process exits. */
    @Test
    void undoesAtTheEndWhatCouldNotBeUndoneBefore() throws IOException {
        fail("start s1", "always");

        Nemesis nemesis = nemesis(FaultKind.KILL, FaultKind.KILL);
        EmbeddedCluster.await(TIMEOUT, nemesis::isStuck, () -> "not stuck: " + calls());
        Files.delete(directory.resolve("fail start s1"));
        int before = calls().size();
        nemesis.abort();

        assertThat(calls()).hasSize(before + 1).doesNotContain("kill s2").endsWith("start s1");
        assertThat(nemesis.isStuck()).isFalse();
        assertThat(nemesis.problems()).singleElement().asString().startsWith("kill s1 could not be undone");
    }

    @Test
    void cutsOffOneAfterTheOtherAndLetsEachComeBack() {
        Nemesis nemesis = nemesis(List.of(new Fault(FaultKind.PARTITION, "swizzle", Target.SERVER, 0, 0, 1)));
        awaitCall("heal");
        nemesis.heal();

        List<String> calls = calls();
        assertThat(calls).hasSize(5).endsWith("heal");
        assertThat(calls.get(0)).startsWith("cut ").contains(" s1:s2", " s2:s1", " s1:m1", " m1:s1");
        assertThat(calls.subList(2, 4))
                .containsExactlyInAnyOrder(
                        calls.get(0).replace("cut", "heal"), calls.get(1).replace("cut", "heal"));
        assertThat(nemesis.problems()).isEmpty();
    }

    /** Ending a run early must not wait for the planned end of a long fault. */
    @Test
    void undoesWhatIsUnderWayWhenTheLoadIsOver() {
        Nemesis nemesis = nemesis(List.of(new Fault(FaultKind.KILL, "", Target.SERVER, 0, 0, 3_600_000)));
        awaitCall("kill s1");

        nemesis.end();

        awaitCall("start s1");
        nemesis.heal();
        assertThat(calls()).containsExactly("kill s1", "start s1");
    }

    /** Otherwise it would count as running, and exit later without being restarted. */
    @Test
    void killsWhatDidNotStopInTimeBeforeItStartsItAgain() throws IOException {
        fail("stop s1", "always");

        Nemesis nemesis = nemesis(FaultKind.STOP);
        awaitCall("start s1");
        nemesis.heal();

        assertThat(calls()).containsExactly("stop s1", "kill s1", "start s1");
    }

    /** A run without any fault must not pass for one that withstood them all. */
    @Test
    void saysWhenNoFaultCouldBeMade() throws InterruptedException {
        Supplier<ClusterStatus> whole = store.status;
        CountDownLatch asked = new CountDownLatch(1);
        store.status = () -> {
            asked.countDown();
            return ClusterStatus.getDefaultInstance();
        };
        Nemesis nemesis = nemesis(FaultKind.WIPE);
        asked.await();

        nemesis.end();
        EmbeddedCluster.await(TIMEOUT, () -> !nemesis.problems().isEmpty(), () -> "nothing is said");
        store.status = whole;
        nemesis.heal();

        assertThat(calls()).isEmpty();
        assertThat(nemesis.problems()).singleElement().asString().startsWith("no fault was injected: wipe");
    }

    /** A standby must not count as a missing group member, or destructive faults would never be injected. */
    @Test
    void countsStandbysAmongNoGroup() {
        store.status = () -> FakeStore.replicas(1, "a", "a", "a").toBuilder()
                .addManagers(ManagerStatus.newBuilder().setReachable(true))
                .addManagers(ManagerStatus.newBuilder().setReachable(true).setStandby(true))
                .setManagersWanted(1)
                .build();

        Nemesis nemesis = nemesis(FaultKind.WIPE);

        awaitCall("wipe s1");
        EmbeddedCluster.await(
                TIMEOUT, nemesis::isStuck, () -> "the fake store removes no servers, so the fault cannot be undone");
    }

    /** Each is the neighbour of both others, so that there is nothing to cut. */
    @Test
    void makesNoRingOfThreeServers() {
        Nemesis nemesis = nemesis(List.of(new Fault(FaultKind.PARTITION, "ring", Target.SERVER, 0, 0, 1)));
        awaitCall("heal");
        nemesis.heal();

        assertThat(calls().get(0)).startsWith("cut ").contains(" s1:s2", " s2:s1");
    }

    @Test
    void startsAllServersAfterARollingRestartThatFailed() throws IOException {
        fail("start s1", "always");

        nemesis(FaultKind.RESTART);

        awaitCall("start s1 s2 s3");
    }

    /** Ctrl-C must not interrupt the script halfway and leave the cluster in an unknown state. */
    @Test
    void scriptsHaveASessionOfTheirOwn() throws Exception {
        cluster.command(List.of("kill", "s1"));

        String[] ids = Files.readString(directory.resolve("sessions")).strip().split(" ", -1);
        assertThat(ids[1]).isEqualTo(ids[0]);
    }
}
