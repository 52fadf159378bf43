package io.ringkv.testing.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import io.ringkv.lab.schedule.Capability;
import io.ringkv.lab.schedule.FaultKind;
import io.ringkv.lab.workload.WorkloadKind;
import io.ringkv.testing.scripts.FreshMachine.Finished;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The scripts of single scenarios and of the suite, with a stand-in for the lab. */
@EnabledOnOs(OS.LINUX)
@Tag("system")
final class FaultScriptsIT {
    private static final Path SCRIPTS = SourceTree.path("scripts/faults");
    private static final Pattern NEMESES = Pattern.compile("lab run --workload (\\S+) --nemesis (\\S+) ");

    /**
     * A fake lab: counter with power finds a violation, counter with kill is unknown, and register with pause is
     * interrupted while the file "broken" exists.
     */
    private static final String LAB = """
            case "$4 $6" in
              'register pause') [ ! -e broken ] || exit 130 ;;
            esac
            [ "$1" != lab ] || mkdir "${*: -1}"
            echo 'operations   123 in 30 s; 100 % succeeded'
            echo 'faults       4: kill 4'
            echo 'write gap    at most 817 ms without a successful write, on shard 3'
            case "$4 $6" in
              'counter kill') echo 'verdict      unknown'; exit 6 ;;
              'counter power') [ -e right ] || { echo 'verdict      VIOLATED'; exit 8; } ;;
            esac
            echo 'verdict      ok'
            """;

    /** On a machine without libfaketime. */
    private static final String CLUSTER = """
            case "$1 $2" in
              'can clocks') echo 'libfaketime is missing'; exit 1 ;;
              up*) mkdir "${*: -1}" ;;
              destroy*) rm -rf "${*: -1}" ;;
            esac
            """;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @SuppressWarnings("NullAway.Init") // set before each test
    private FreshMachine machine;

    @BeforeEach
    void haveAMachine() throws IOException {
        machine = new FreshMachine(directory, "ID=debian\n", 0)
                .script("ringkv", LAB)
                .script("cluster", CLUSTER);
    }

    @Test
    void everyScenarioNamesWorkloadsAndFaultsThatThereAre() throws IOException {
        try (Stream<Path> scripts = Files.list(SCRIPTS)) {
            for (Path script : scripts.toList()) {
                assertThat(Files.isExecutable(script)).as("%s", script).isTrue();
                Matcher runs = NEMESES.matcher(Files.readString(script));
                while (runs.find()) {
                    if (runs.group(1).startsWith("\"")) {
                        continue;
                    }
                    assertThat(Stream.of(WorkloadKind.values()).map(WorkloadKind::toString))
                            .contains(runs.group(1));
                    for (String kind : runs.group(2).split(",", -1)) {
                        assertThat(kind.equals(FaultKind.ALL) || FaultKind.named(kind) != null)
                                .as("%s in %s", kind, script)
                                .isTrue();
                    }
                }
            }
        }
    }

    @Test
    void aScenarioTakesTheFlagsOfTheLab() throws Exception {
        Finished finished = machine.run("faults/killed-servers", "--seed", "7");

        assertThat(finished.exitCode()).as(finished.err()).isZero();
        assertThat(machine.calls())
                .containsExactly("ringkv lab run --workload register --nemesis kill --time 120s --seed 7");
    }

    @Test
    void theSuiteTellsWhatIsBrokenAndGoesOnWhereItWas() throws Exception {
        Path suite = directory.resolve("suite");
        Path broken = Files.createFile(directory.resolve("tree").resolve("broken"));

        Finished first = machine.run("faults/all", "--dir", suite.toString(), "--time", "1s");
        assertThat(first.exitCode()).isEqualTo(130);
        assertThat(Files.readAllLines(suite.resolve("table.tsv"))).hasSize(21);
        assertThat(suite.resolve("cluster")).doesNotExist();
        Files.delete(broken);
        Finished second = machine.run("faults/all", "--dir", suite.toString(), "--time", "1s");

        assertThat(second.exitCode()).as(second.err()).isEqualTo(8);
        assertThat(calls("register", "kill")).hasSize(1);
        assertThat(calls("register", "pause")).hasSize(2);
        assertThat(calls("mixed", "all"))
                .hasSize(2)
                .first()
                .satisfies(call -> assertThat(call).contains("--time 10s", "--out " + suite.resolve("mixed-all")));
        assertThat(calls("append", "all")).singleElement().asString().contains("--archive");
        assertThat(calls("register", "kill")).singleElement().asString().contains("--time 1s --seed 3 ");
        assertThat(calls("commands", "kill")).singleElement().asString().contains("--time 1s --seed 4 ");
        assertThat(second.out())
                .containsPattern("kill +register +123 +4 +817 ms +ok\n")
                .containsPattern("power +counter +123 +4 +817 ms +VIOLATED\n");
        assertThat(second.err())
                .contains("counter kill ended with 6: " + suite.resolve("counter-kill.log"))
                .contains("counter power ended with 8: " + suite.resolve("counter-power.log"));
        for (WorkloadKind kind : WorkloadKind.values()) {
            assertThat(machine.calls()).anyMatch(call -> call.contains("--workload " + kind + " "));
        }
        for (FaultKind kind : FaultKind.values()) {
            assertThat(calls("mixed", kind.toString())).as("%s", kind).hasSize(1);
        }
    }

    /** Damage from one run must not be blamed on the next, or be deleted before it can be inspected. */
    @Test
    void theSuiteKeepsAClusterWithTheRunThatWasNotOkAndLooksForLess() throws Exception {
        Path suite = directory.resolve("suite");

        machine.run("faults/all", "--dir", suite.toString(), "--time", "1s");

        try (Stream<Path> kept = Files.find(suite, 2, (path, attributes) -> path.endsWith("cluster"))) {
            assertThat(kept)
                    .containsExactlyInAnyOrder(
                            suite.resolve("counter-kill/cluster"), suite.resolve("counter-power/cluster"));
        }
        assertThat(machine.calls())
                .filteredOn(call -> call.contains("--shrink"))
                .singleElement()
                .asString()
                .contains("--workload counter --nemesis power", "--nodes 5")
                .doesNotContain("--cluster");
    }

    @Test
    void eachRunOfTheSuiteFindsAClusterWithWhatItNeeds() throws Exception {
        Finished finished =
                machine.run("faults/all", "--dir", directory.resolve("suite").toString(), "--time", "1s");

        String cluster = "";
        int clusters = 0;
        int splitRuns = 0;
        for (String call : machine.calls()) {
            Matcher run = NEMESES.matcher(call);
            if (call.startsWith("cluster up ")) {
                cluster = call;
                clusters++;
                splitRuns = 0;
            } else if (run.find()) {
                String nemesis = run.group(2);
                if (run.group(1).equals("ranges")) {
                    assertThat(splitRuns).as("runs of split before %s", call).isZero();
                }
                splitRuns += nemesis.equals("split") ? 1 : 0;
                assertThat(cluster).contains(call.endsWith("mixed-separate") ? "--servers 5" : "--nodes 5");
                assertThat(cluster.contains("--secure"))
                        .as("%s on %s", call, cluster)
                        .isEqualTo(nemesis.equals("kill,pause"));
                List<FaultKind> kinds = Stream.of(FaultKind.values())
                        .filter(kind -> nemesis.equals(FaultKind.ALL)
                                || List.of(nemesis.split(",", -1)).contains(kind.toString()))
                        .toList();
                for (FaultKind each : kinds) {
                    Capability need = each.need().orElse(null);
                    if (need != null) {
                        assertThat(cluster.contains(need.flag()))
                                .as("%s on %s", call, cluster)
                                .isEqualTo(need != Capability.CLOCKS);
                    }
                }
            }
        }
        assertThat(clusters)
                .as("one for each need, one for ranges under splits, and one after each run that was not ok")
                .isEqualTo(9 + 1 + 2);
        assertThat(finished.err()).contains("no clocks: libfaketime is missing");
    }

    /** An inconclusive run must not be just one line among many in a successful suite. */
    @Test
    void theSuiteIsNoSuccessWhenOneRunKnowsNothing() throws Exception {
        Files.createFile(directory.resolve("tree").resolve("right"));

        Finished finished =
                machine.run("faults/all", "--dir", directory.resolve("suite").toString(), "--time", "1s");

        assertThat(finished.exitCode()).as(finished.err()).isEqualTo(6);
        assertThat(finished.err()).contains("counter kill ended with 6").doesNotContain("power");
    }

    /** After Ctrl-C the lab must not keep running in the background on a cluster that is gone. */
    @ParameterizedTest
    @ValueSource(strings = {"managers-gone", "late-retries"})
    void leavesNoLabBehindWhenInterrupted(String scenario) throws Exception {
        machine.script("ringkv", """
                        [ "$1" != version ] || exit 0
                        while [ "$1" != --out ]; do shift; done
                        mkdir -p "$2"
                        touch "$2/doctor.json"
                        echo $$ >lab
                        exec %s 60
                        """.formatted(FreshMachine.realTool("sleep")))
                .script("cluster", """
                        case "$1" in kill | cut)
                          until [ -s lab ]; do :; done
                          kill $PPID ;;
                        esac
                        """)
                .program("sleep", "true");

        Finished finished = machine.run("faults/" + scenario);

        assertThat(finished.exitCode()).isEqualTo(143);
        long lab = Long.parseLong(
                Files.readString(directory.resolve("tree").resolve("lab")).strip());
        assertThat(ProcessHandle.of(lab)).isEmpty();
        assertThat(machine.calls()).anyMatch(call -> call.startsWith("cluster destroy --yes"));
    }

    /** A scenario must not succeed when the lab has found a violation, nor delete the evidence. */
    @Test
    void failsAndKeepsItsDirectoryAfterAViolation() throws Exception {
        Finished finished = runScenarioWhoseLabExitsWith(8);

        assertThat(finished.exitCode()).isEqualTo(8);
        assertThat(scenarioDirectories()).singleElement().satisfies(kept -> {
            assertThat(kept.resolve("run/doctor.json")).exists();
            assertThat(finished.err()).contains("are kept in " + kept);
        });
        assertThat(machine.calls())
                .anyMatch(call -> call.startsWith("cluster down"))
                .noneMatch(call -> call.startsWith("cluster destroy"));
    }

    @Test
    void deletesItsDirectoryAfterASuccess() throws Exception {
        Finished finished = runScenarioWhoseLabExitsWith(0);

        assertThat(finished.exitCode()).as(finished.err()).isZero();
        assertThat(scenarioDirectories()).isEmpty();
        assertThat(machine.calls()).anyMatch(call -> call.startsWith("cluster destroy --yes"));
    }

    private Finished runScenarioWhoseLabExitsWith(int code) throws Exception {
        machine.script("ringkv", """
                        [ "$1" != version ] || exit 0
                        while [ "$1" != --out ]; do shift; done
                        trap 'exit %d' TERM
                        mkdir -p "$2"
                        touch "$2/doctor.json"
                        while true; do %s 0.05; done
                        """.formatted(code, FreshMachine.realTool("sleep")))
                .script("cluster", "true")
                .program("sleep", "true");
        return machine.run("faults/managers-gone");
    }

    /** The directories that scenarios have created with {@code mktemp}. */
    private List<Path> scenarioDirectories() throws IOException {
        try (Stream<Path> children = Files.list(directory)) {
            return children.filter(child -> String.valueOf(child.getFileName()).startsWith("tmp."))
                    .toList();
        }
    }

    private List<String> calls(String workload, String nemesis) throws IOException {
        return machine.calls().stream()
                .filter(call ->
                        call.startsWith("ringkv lab run --workload " + workload + " --nemesis " + nemesis + " "))
                .toList();
    }
}
