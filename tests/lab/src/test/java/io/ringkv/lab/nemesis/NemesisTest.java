package io.ringkv.lab.nemesis;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.lab.FakeStore;
import io.ringkv.lab.run.Recorder;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What was done to a cluster is undone, whatever fails; with a stand-in for {@code scripts/cluster}. */
@EnabledOnOs(OS.LINUX)
final class NemesisTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** Takes down what it is asked for; fails as long as a file of that name lies there, or once if that says so. */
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

    @BeforeEach
    void haveAScript() throws IOException {
        Path script = Files.writeString(directory.resolve("cluster"), SCRIPT);
        assertThat(script.toFile().setExecutable(true)).isTrue();
        cluster = new ProcessCluster(script, directory, directory.resolve("talk"), Map.of());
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
        Nemesis nemesis = new Nemesis(cluster, schedule, store.client(), MemberIds.first(3, 1), said -> {});
        nemesis.start(new Recorder(1_000));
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
        EmbeddedCluster.await(PATIENCE, () -> calls().contains(words), () -> words + " does not come: " + calls());
    }

    /** The fear: one command fails in the first minute, and the rest of the night no fault is made. */
    @Test
    void undoesAFaultThatFailedAndGoesOnWithTheNext() throws IOException {
        fail("kill s1", "always");

        Nemesis nemesis = nemesis(FaultKind.KILL, FaultKind.KILL);
        awaitCall("start s2");
        nemesis.heal();

        assertThat(calls()).containsExactly("kill s1", "start s1", "kill s2", "start s2");
        assertThat(nemesis.troubles()).singleElement().asString().startsWith("kill s1 could not be made");
        assertThat(nemesis.isStuck()).isFalse();
    }

    @Test
    void undoesAgainWhatCouldNotBeUndoneAtOnce() throws IOException {
        fail("resume s1", "once");

        Nemesis nemesis = nemesis(FaultKind.PAUSE, FaultKind.KILL);
        awaitCall("start s2");
        nemesis.heal();

        assertThat(calls()).containsExactly("pause s1", "resume s1", "resume s1", "kill s2", "start s2");
        assertThat(nemesis.troubles()).isEmpty();
    }

    /** The fear: the thread that makes faults has given up, the process ends, and somebody's cluster stays broken. */
    @Test
    void undoesAtTheEndWhatCouldNotBeUndoneBefore() throws IOException {
        fail("start s1", "always");

        Nemesis nemesis = nemesis(FaultKind.KILL, FaultKind.KILL);
        EmbeddedCluster.await(PATIENCE, nemesis::isStuck, () -> "not stuck: " + calls());
        Files.delete(directory.resolve("fail start s1"));
        int before = calls().size();
        nemesis.breakOff();

        assertThat(calls()).hasSize(before + 1).doesNotContain("kill s2").endsWith("start s1");
        assertThat(nemesis.isStuck()).isFalse();
        assertThat(nemesis.troubles()).singleElement().asString().startsWith("kill s1 could not be undone");
    }

    @Test
    void cutsOffOneAfterTheOtherAndLetsEachComeBack() {
        Nemesis nemesis = nemesis(List.of(new Fault(FaultKind.PARTITION, "swizzle", Target.SERVER, 0, 0, 1)));
        awaitCall("mend");
        nemesis.heal();

        List<String> calls = calls();
        assertThat(calls).hasSize(5).endsWith("mend");
        assertThat(calls.get(0)).startsWith("cut ").contains(" s1:s2", " s2:s1", " s1:m1", " m1:s1");
        assertThat(calls.subList(2, 4))
                .containsExactlyInAnyOrder(
                        calls.get(0).replace("cut", "mend"), calls.get(1).replace("cut", "mend"));
        assertThat(nemesis.troubles()).isEmpty();
    }

    /** The fear: who ends a run early waits for the end of a fault that was planned for long. */
    @Test
    void undoesWhatIsUnderWayWhenTheLoadIsOver() {
        Nemesis nemesis = nemesis(List.of(new Fault(FaultKind.KILL, "", Target.SERVER, 0, 0, 3_600_000)));
        awaitCall("kill s1");

        nemesis.end();

        awaitCall("start s1");
        nemesis.heal();
        assertThat(calls()).containsExactly("kill s1", "start s1");
    }

    /** The fear: it is taken for running, and ends later, when nobody starts it any more. */
    @Test
    void killsWhatDidNotStopInTimeBeforeItStartsItAgain() throws IOException {
        fail("stop s1", "always");

        Nemesis nemesis = nemesis(FaultKind.STOP);
        awaitCall("start s1");
        nemesis.heal();

        assertThat(calls()).containsExactly("stop s1", "kill s1", "start s1");
    }

    /** The fear: a run in which nothing was done to the cluster passes for one in which it stood everything. */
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
        EmbeddedCluster.await(PATIENCE, () -> !nemesis.troubles().isEmpty(), () -> "nothing is said");
        store.status = whole;
        nemesis.heal();

        assertThat(calls()).isEmpty();
        assertThat(nemesis.troubles()).singleElement().asString().startsWith("no fault was made: wipe");
    }

    /** The fear: with a standby there are more managers than the group has members, and no data is ever destroyed. */
    @Test
    void countsStandbysAmongNoGroup() {
        store.status = () -> FakeStore.replicas(1, "a", "a", "a").toBuilder()
                .addManagers(ManagerStatus.newBuilder().setReachable(true))
                .addManagers(ManagerStatus.newBuilder().setReachable(true).setStandby(true))
                .build();

        Nemesis nemesis = nemesis(FaultKind.WIPE);

        awaitCall("wipe s1");
        EmbeddedCluster.await(PATIENCE, nemesis::isStuck, () -> "nobody removes servers here, so it cannot be undone");
    }

    /** Each is the neighbour of both others, so that there is nothing to cut. */
    @Test
    void makesNoRingOfThreeServers() {
        Nemesis nemesis = nemesis(List.of(new Fault(FaultKind.PARTITION, "ring", Target.SERVER, 0, 0, 1)));
        awaitCall("mend");
        nemesis.heal();

        assertThat(calls().get(0)).startsWith("cut ").contains(" s1:s2", " s2:s1");
    }

    @Test
    void startsAllServersAfterARollingRestartThatFailed() throws IOException {
        fail("start s1", "always");

        nemesis(FaultKind.RESTART);

        awaitCall("start s1 s2 s3");
    }

    /** The fear: Ctrl-C ends the script half way, and what it has begun is not known to anybody. */
    @Test
    void scriptsHaveASessionOfTheirOwn() throws Exception {
        cluster.command(List.of("kill", "s1"));

        String[] ids = Files.readString(directory.resolve("sessions")).strip().split(" ", -1);
        assertThat(ids[1]).isEqualTo(ids[0]);
    }
}
