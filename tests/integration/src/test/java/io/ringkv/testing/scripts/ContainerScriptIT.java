package io.ringkv.testing.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.scripts.FreshMachine.Finished;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The options that the launcher gives to a stand-in for Java, under made-up cgroup files. */
@EnabledOnOs(OS.LINUX)
@Tag("system")
final class ContainerScriptIT {
    private static final String HEAP = "-Xmx";
    private static final String DIRECT = "-XX:MaxDirectMemorySize=";

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @SuppressWarnings("NullAway.Init") // set before each test
    private FreshMachine machine;

    @BeforeEach
    void haveAMachineOf64GiB() throws IOException {
        Files.createDirectories(directory.resolve("home/lib"));
        machine = new FreshMachine(directory, "ID=debian\n", 0)
                .workingPackages()
                .variable("RINGKV_HOME", directory.resolve("home").toString())
                .file("proc/meminfo", "MemTotal:       67108864 kB\n");
    }

    @Test
    void aServerFollowsTheMachineWithoutALimit() throws Exception {
        machine.file("proc/self/cgroup", "4:memory:/\n0::/\n")
                .file("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n")
                .file("sys/fs/cgroup/memory.max", "max\n");

        assertThat(effective("server", HEAP, DIRECT)).containsExactly("8192m", "8g");
        assertThat(effective("manager", HEAP)).containsExactly("256m");

        assertThat(heapOnAMachineOf(16)).isEqualTo("4096m");
        assertThat(heapOnAMachineOf(3)).isEqualTo("1024m");
        assertThat(heapOnAMachineOf(1)).isEqualTo("512m");
        machine.variable("RINGKV_CLUSTER_PROCESSES", "8");
        assertThat(heapOnAMachineOf(64)).isEqualTo("2048m");
        assertThat(heapOnAMachineOf(16)).isEqualTo("1024m");
        machine.variable("RINGKV_HEAP", "300m");
        assertThat(heapOnAMachineOf(64)).isEqualTo("300m");
    }

    private String heapOnAMachineOf(int gibibytes) throws Exception {
        machine.file("proc/meminfo", "MemTotal: " + (gibibytes << 20) + " kB\n");
        return effective("node", HEAP).get(0);
    }

    @Test
    void followsTheLowestLimitOfACgroupAndItsAncestors() throws Exception {
        machine.file("proc/self/cgroup", "0::/system.slice/ringkv.service\n")
                .file("sys/fs/cgroup/system.slice/ringkv.service/memory.max", "8589934592\n")
                .file("sys/fs/cgroup/system.slice/memory.max", "536870912\n");

        assertThat(effective("server", HEAP, DIRECT)).containsExactly("140m", "141m");
        assertThat(effective("manager", HEAP, DIRECT)).containsExactly("210m", "71m");
        assertThat(effective("import", HEAP)).containsExactly("210m");
    }

    @Test
    void onlyServersAndManagersGrowWithALargeContainerOfCgroupV1() throws Exception {
        machine.file("proc/self/cgroup", "5:cpu,cpuacct:/docker/1\n4:memory:/docker/1\n")
                .file("sys/fs/cgroup/memory/memory.limit_in_bytes", "4294967296\n");

        assertThat(effective("server", HEAP, DIRECT)).containsExactly("1574m", "1574m");
        assertThat(effective("get", HEAP)).containsExactly("512m");
    }

    @Test
    void countsTheCoresThatACpuQuotaLeavesAlsoWithoutNproc() throws Exception {
        machine.program("getconf", "echo 64")
                .script("cores", ". \"${0%/*}/lib/container.sh\" && count_cores && echo \"$cores\"")
                .file("proc/self/cgroup", "5:cpu,cpuacct:/docker/1\n0::/pod/container\n")
                .file("sys/fs/cgroup/pod/container/cpu.max", "max 100000\n")
                .file("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n")
                .file("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
        assertThat(machine.run("cores").out()).isEqualTo("64\n");

        machine.file("sys/fs/cgroup/pod/cpu.max", "450000 100000\n");
        assertThat(machine.run("cores").out()).isEqualTo("5\n");

        machine.file("sys/fs/cgroup/pod/cpu.max", "max 100000\n").file("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "50000\n");
        assertThat(machine.run("cores").out()).isEqualTo("1\n");
    }

    @Test
    void pacesTheCompilersWithoutRestrictingThemOnAnyNumberOfCores() throws Exception {
        String paced = "-XX:Tier3DelayOn=0";
        machine.variable("RINGKV_PEERS", "127.0.0.1:7400,127.0.0.1:7410,127.0.0.1:7420");
        for (int cores : List.of(1, 2, 64)) {
            machine.program("getconf", "echo " + cores);
            for (String command : List.of("node", "manager", "dev")) {
                assertThat(options(command))
                        .contains(paced)
                        .noneMatch(option -> option.matches("-XX:(TieredStopAtLevel|.*Inline|.*TrapLimit).*"));
            }
        }

        machine.variable("RINGKV_JIT", "default");
        assertThat(options("server")).doesNotContain(paced);
        assertThat(machine.variable("RINGKV_JIT", "fast").run("ringkv", "node").err())
                .contains("RINGKV_JIT must be default, or unset");
    }

    @Test
    void aGivenHeapStaysAndOneThatCannotFitIsPointedOut() throws Exception {
        machine.variable("RINGKV_MEMORY", "2g").variable("RINGKV_HEAP", "1g");
        assertThat(effective("server", HEAP, DIRECT)).containsExactly("1g", "486m");

        assertThat(machine.variable("RINGKV_HEAP", "2g").run("ringkv", "server").err())
                .contains("may not fit into the memory limit of 2048 MiB");

        Finished invalid = machine.variable("RINGKV_MEMORY", "plenty").run("ringkv", "server");
        assertThat(invalid.exitCode()).isEqualTo(78);
        assertThat(invalid.err()).contains("RINGKV_MEMORY must be a size");
    }

    @Test
    void givesNoOptionThatContradictsThoseOfThePlatform() throws Exception {
        machine.variable("JAVA_TOOL_OPTIONS", "-XX:+UseG1GC -Xms3g");

        assertThat(options("lab")).noneMatch(option -> option.matches("-XX:.Use.*GC"));
        assertThat(effective("lab", HEAP, "-Xms")).containsExactly("3g", "none");
        machine.variable("_JAVA_OPTIONS", "-Xmx24m");
        assertThat(effective("server", "-Xms")).containsExactly("24m");
    }

    @Test
    void aHeapOfThePlatformWinsUnlessRingKvHasItsOwnAndDirectMemoryGetsTheRest() throws Exception {
        machine.variable("RINGKV_MEMORY", "2g").variable("JAVA_TOOL_OPTIONS", "-XX:MaxHeapSize=1g");
        assertThat(effective("node", HEAP, DIRECT)).containsExactly("none", "486m");

        machine.variable("JAVA_TOOL_OPTIONS", "-XX:MaxRAMPercentage=50.0");
        assertThat(effective("node", HEAP, DIRECT)).containsExactly("1024m", "486m");

        machine.variable("RINGKV_HEAP", "500m");
        assertThat(effective("node", HEAP, DIRECT)).containsExactly("500m", "1010m");
    }

    @Test
    void warnsOfAHeapThatLeavesNoDirectMemory() throws Exception {
        machine.variable("RINGKV_MEMORY", "2g").variable("JAVA_TOOL_OPTIONS", "-XX:MaxRAMPercentage=75");

        assertThat(machine.run("ringkv", "node").err()).contains("leaves only 64 MiB of direct memory");
    }

    @Test
    void commandsBesideANodeLeaveItItsLog() throws Exception {
        machine.variable("RINGKV_JAVA_OPTS", "-Dlogback.configurationFile=node.xml");

        assertThat(options("node")).contains("-Dlogback.configurationFile=node.xml");
        assertThat(options("status")).doesNotContain("-Dlogback.configurationFile=node.xml");
    }

    @Test
    void commandsBesideANodeLeaveItItsArgumentFile() throws Exception {
        Path file = Files.writeString(directory.resolve("node.args"), "# For the node\n-javaagent:exporter.jar\n");
        machine.variable("RINGKV_JAVA_OPTS", "-Dshared @" + file);

        assertThat(options("node")).contains("@" + file);
        assertThat(options("status")).contains("-Dshared").doesNotContain("@" + file);
    }

    /** With NotifyAccess=all, systemd takes READY=1 from any process of the unit. */
    @Test
    void theJvmsThatMakeTheClassDataArchiveInheritNothingOfTheNode() throws Exception {
        Path seen = directory.resolve("seen");
        machine.program("mkfifo", "exec " + FreshMachine.realTool("mkfifo") + " \"$@\"");
        machine.file("jdk/release", "JAVA_VERSION=\"25.0.1\"\n").file("jdk/bin/java", """
                #!/bin/sh
                case "$*" in *DumpLoadedClassList* | *-Xshare:dump*) echo "$*" $(env) >>%s ;; esac
                """.formatted(seen));
        assertThat(directory.resolve("root/jdk/bin/java").toFile().setExecutable(true))
                .isTrue();
        machine.variable("JAVA_HOME", directory.resolve("root/jdk").toString())
                .variable("XDG_CACHE_HOME", directory.resolve("cache").toString())
                .variable("RINGKV_CLASS_DATA", "make");
        List<String> variables = List.of(
                "NOTIFY_SOCKET",
                "LISTEN_FDS",
                "JAVA_TOOL_OPTIONS",
                "JDK_JAVA_OPTIONS",
                "RINGKV_JAVA_OPTS",
                "RINGKV_DATA");
        variables.forEach(name -> machine.variable(name, "-Dof-the-node"));

        assertThat(machine.run("ringkv", "node").exitCode()).isZero();

        assertThat(Files.readString(seen)).contains("Main node --data", "PATH=").doesNotContain("of-the-node");
    }

    @Test
    void commandsBesideANodeLeaveItsMonitoringOptionsToIt() throws Exception {
        List<String> monitoring = List.of(
                "-Dcom.sun.management.jmxremote.port=9010",
                "-Xlog:gc*:file=gc.log",
                "-javaagent:exporter.jar=9404",
                "-XX:+AlwaysPreTouch");
        machine.variable("RINGKV_JAVA_OPTS", "-Dshared " + String.join(" ", monitoring))
                .variable("RINGKV_CLI_JAVA_OPTS", "-javaagent:own.jar");

        for (String command : List.of(
                "node", "node --data d", "node -D a=b --peers c", "server", "manager -c m.yaml", "backup follow d")) {
            assertThat(options(command)).as(command).containsAll(monitoring).doesNotContain("-javaagent:own.jar");
        }
        for (String command : List.of(
                "status",
                "node maintenance",
                "-o json server list",
                "backup verify d",
                "node --help",
                "node --endpoints a:1 list")) {
            assertThat(options(command))
                    .as(command)
                    .contains("-Dshared", "-javaagent:own.jar")
                    .doesNotContainAnyElementsOf(monitoring);
        }
    }

    @Test
    void usesTmpdirOnlyIfTmpIsNotWritable() throws Exception {
        assertThat(effective("dev", "-Djava.io.tmpdir=")).containsExactly(directory.toString());

        machine.file("tmp/file", "");
        assertThat(options("dev")).noneMatch(option -> option.startsWith("-Djava.io.tmpdir="));
    }

    @Test
    void theCommandThatFollowsGlobalOptionsChoosesTheOptionsOfTheJvm() throws Exception {
        machine.run("ringkv", "--endpoints", "a:1", "-qo", "json", "--timeout=1s", "bench");
        machine.run("ringkv", "--profile", "bench", "status");

        List<String> calls = machine.calls();
        assertThat(calls.get(calls.size() - 2)).contains("-Xmx2g");
        assertThat(calls.get(calls.size() - 1)).contains("-Xmx512m");
    }

    @Test
    void theProcessesOfAClusterShareTheLimit() throws Exception {
        machine.file("proc/self/cgroup", "0::/\n")
                .file("sys/fs/cgroup/memory.max", "2147483648\n")
                .script("ringkv", """
                        case "$1" in
                          server | manager) echo "$RINGKV_MEMORY" >"$1"; exec sleep 600 ;;
                          status) until [ -s server ] && [ -s manager ]; do sleep 0.05; done ;;
                        esac
                        """);
        try {
            Finished up = machine.run("cluster", "up", "--servers", "1", "--managers", "1");

            assertThat(up.exitCode()).as(up.err()).isZero();
        } finally {
            machine.run("cluster", "destroy", "--yes");
        }

        assertThat(directory.resolve("tree/server")).hasContent("1024m");
    }

    /** The values that the JVM would take: of two options, the later one. */
    private List<String> effective(String command, String... prefixes) throws Exception {
        List<String> options = options(command);
        return List.of(prefixes).stream()
                .map(prefix -> options.stream()
                        .filter(option -> option.startsWith(prefix))
                        .map(option -> option.substring(prefix.length()))
                        .reduce("none", (earlier, later) -> later))
                .toList();
    }

    private List<String> options(String command) throws Exception {
        Finished finished = machine.run("ringkv", command.split(" ", -1));
        assertThat(finished.exitCode()).as(finished.err()).isZero();
        List<String> calls = machine.calls();
        return List.of(calls.get(calls.size() - 1).split(" ", -1));
    }
}
