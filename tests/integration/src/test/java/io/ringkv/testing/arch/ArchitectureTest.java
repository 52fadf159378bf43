package io.ringkv.testing.arch;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** The software keeps the rules, and each rule is shown to notice when it is broken. */
final class ArchitectureTest {
    private static final String VIOLATIONS = "io.ringkv.testing.arch.violations";

    /** For each rule what its failure must mention: classes, or single calls, that break it on purpose. */
    private static final Map<String, List<String>> EXPECTED_VIOLATIONS = Map.ofEntries(
            Map.entry(
                    "no-package-cycles",
                    List.of(
                            "client.ClosesCycle",
                            "raft.NamesProcess",
                            "process.NamesClient",
                            "server.NamesChild",
                            "server.frontend.NamesParent")),
            Map.entry("protocol-stands-alone", List.of("rpc.NamesCommon")),
            Map.entry("rpc-serves-both-sides", List.of("rpc.support.NamesClient")),
            Map.entry("common-is-the-base", List.of("common.NamesClient")),
            Map.entry("raft-adapter-is-shared", List.of("raft.NamesProcess")),
            Map.entry("process-is-shared", List.of("process.NamesClient")),
            Map.entry("library-holds-what-its-api-reaches", List.of("client.retry.Unreached")),
            Map.entry("protocol-holds-what-client-or-shard-reaches", List.of("common.Unreached")),
            Map.entry("ratis-only-in-adapters", List.of("server.frontend.UsesRatis")),
            Map.entry("mapdb-only-in-its-store", List.of("store.storage.UsesMapDb")),
            Map.entry("csv-only-in-transfer", List.of("client.UsesCsv")),
            Map.entry("prometheus-only-in-metrics", List.of("client.UsesPrometheus")),
            Map.entry("bouncy-castle-only-for-certificates", List.of("client.UsesBouncyCastle")),
            Map.entry("yaml-only-in-configuration", List.of("client.UsesYaml")),
            Map.entry("pure-packages-have-no-clock-or-randomness", inEachPurePackage("Acts.monotonicTime")),
            Map.entry(
                    "pure-packages-have-no-threads-or-io",
                    Stream.of("Acts.thread", "Acts.executor", "Acts.file")
                            .flatMap(method -> inEachPurePackage(method).stream())
                            .toList()),
            Map.entry("pure-packages-have-no-transport", inEachPurePackage("Acts.transport")),
            Map.entry(
                    "wall-clock-only-in-wiring",
                    Stream.of("now", "instant", "clock", "unseeded", "threadLocal", "math", "uuid")
                            .map(method -> "client.ReadsWallClock." + method)
                            .toList()),
            Map.entry("low-levels-only-in-replay", List.of("client.AsksForLowLevel.feature")),
            Map.entry("few-classes-await-the-migration", List.of("client.AsksForLowLevel.migration")),
            Map.entry("heap-size-only-in-wiring", List.of("client.ReadsHeapSize")),
            Map.entry(
                    "asynchronous-work-names-its-executor",
                    List.of("client.UsesDefaultExecutor.start", "client.UsesDefaultExecutor.later")),
            Map.entry("standard-streams-only-in-commands", List.of("client.PrintsToStandardOutput")),
            Map.entry(
                    "records-are-values",
                    Stream.of("future", "log", "delete", "command")
                            .map(method -> "client.ActingRecord." + method)
                            .toList()),
            Map.entry("names-say-what-a-class-does", List.of("client.NamingUtil")));

    private static JavaClasses production;
    private static JavaClasses violations;

    @BeforeAll
    static void readClassFiles() {
        production = new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests())
                .withImportOption(location -> !location.contains("-tests.jar"))
                .importPackages("io.ringkv");
        violations = new ClassFileImporter().importPackages(VIOLATIONS);
    }

    @TestFactory
    Stream<DynamicTest> productionCodeKeeps() {
        return new ArchitectureRules("io.ringkv")
                .all().entrySet().stream()
                        .map(rule -> DynamicTest.dynamicTest(
                                rule.getKey(), () -> rule.getValue().check(production)));
    }

    @TestFactory
    Stream<DynamicTest> noticesWhenBroken() {
        ArchitectureRules rules = new ArchitectureRules(VIOLATIONS);
        return EXPECTED_VIOLATIONS.entrySet().stream()
                .map(expected -> DynamicTest.dynamicTest(expected.getKey(), () -> {
                    String report = report(rules.named(expected.getKey()));

                    assertThat(expected.getValue())
                            .allSatisfy(violation -> assertThat(report).contains(VIOLATIONS + "." + violation));
                }));
    }

    /** The released API has cycles, such as that of a client and its transactions, which cannot change. */
    @Test
    void classesFormNoCycles() {
        String api = "io\\.ringkv\\.(rpc|client|common\\.error|testing\\.(cluster|junit|record))";
        Set<List<String>> cycles = ClassCycles.in(
                production,
                type -> type.getModifiers().contains(JavaModifier.PUBLIC)
                        && type.getPackageName().matches(api));

        assertThat(cycles).isEmpty();
    }

    /**
     * The rules know these modules by their packages. An application on the module path also needs them to be distinct.
     */
    @Test
    void theLibraryAndTheProtocolHoldOnlyTheirOwnPackages() {
        assertThat(packagesIn("/client/library/"))
                .isNotEmpty()
                .allMatch(name -> name.matches("io\\.ringkv\\.client\\b.*"));
        assertThat(packagesIn("/client/protocol/"))
                .isNotEmpty()
                .allMatch(name -> name.matches("io\\.ringkv\\.(common|rpc)\\b.*"));
    }

    private static Set<String> packagesIn(String module) {
        return production.stream()
                .filter(type ->
                        type.getSource().orElseThrow().getUri().toString().contains(module + "target/"))
                .map(type -> type.getPackageName())
                .collect(Collectors.toSet());
    }

    @Test
    void everyRuleHasAViolationThatProvesIt() {
        assertThat(new ArchitectureRules(VIOLATIONS).all()).containsOnlyKeys(EXPECTED_VIOLATIONS.keySet());
    }

    @Test
    void allowsMonotonicTimeAndSeededRandomnessOutsidePurePackages() {
        String report = report(new ArchitectureRules(VIOLATIONS).named("wall-clock-only-in-wiring"));

        assertThat(report).contains("ReadsWallClock.now").doesNotContain("ReadsWallClock.allowed");
    }

    @Test
    void seesTheClassesOfAllModules() {
        Set<String> packages =
                production.stream().map(type -> type.getPackageName()).collect(Collectors.toSet());

        assertThat(packages)
                .contains("io.ringkv.common", "io.ringkv.rpc", "io.ringkv.cli", "io.ringkv.server.main")
                .contains(
                        "io.ringkv.raft",
                        "io.ringkv.manager.main",
                        "io.ringkv.testing.cluster",
                        "io.ringkv.lab.run",
                        "io.ringkv.app");
    }

    private static String report(ArchRule rule) {
        return String.join("\n", rule.evaluate(violations).getFailureReport().getDetails());
    }

    private static List<String> inEachPurePackage(String member) {
        return ArchitectureRules.purePackages().map(name -> name + "." + member).toList();
    }
}
