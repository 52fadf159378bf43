package io.ringkv.testing.arch;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.lang.ArchRule;
import io.ringkv.common.Feature;
import io.ringkv.common.migration.Migration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Rules over compiled classes for the dependencies that the Maven modules do not already enforce. The root package is a
 * parameter so that the same rules can be shown to fail on deliberate violations, which have a root of their own.
 */
final class ArchitectureRules {
    /** Logic without clock, randomness, threads or IO; tested by tables and seeded comparison. */
    private static final List<String> PURE_PACKAGES = List.of(
            "common.ring",
            "common.shardmap",
            "common.id",
            "common.error",
            "common.health",
            "support.health",
            "auth.rules",
            "memory",
            "fairness",
            "shard",
            "manager.state",
            "manager.placement",
            "manager.operation",
            "manager.node",
            "manager.membership.roster",
            "client.retry",
            "app.updater.plan",
            "mirror.plan",
            "testing.lab.history",
            "testing.lab.check");

    /** Wiring and adapters: the only places where the wall clock and real randomness enter. */
    private static final List<String> MAY_READ_WALL_CLOCK = List.of(
            "..main..",
            "..raft..",
            "..rpc..",
            "process.tls", // TLS libraries verify a certificate by the system's clock
            "client.wiring..",
            "client.backup",
            "support.restore",
            "cli..",
            "testing..",
            "lab..",
            "app..",
            "node",
            "gateway");

    /** The code that applies a log, and the readers of stored formats: packages, and single classes. */
    private static final List<String> MAY_ASK_FOR_LOW_LEVELS = List.of(
            "shard",
            "manager.state",
            "manager.log",
            "auth.rules",
            "store.storage",
            "store.engine.StoreStatus",
            "store.salvage.DataLossTracker",
            "client.backup.Manifest",
            "support.archive.ArchiveWriter",
            "common.Feature");

    /** The classes outside the packages named migration that report it, or wait for it. */
    private static final List<String> MAY_AWAIT_MIGRATION = List.of(
            "common.health.ClusterHealth",
            "client.route.MapSubscription",
            "server.main.ServerStorage",
            "server.restore.StagingService",
            "server.upkeep.ShardUpkeep",
            "manager.control.upgrade.UpgradeController",
            "manager.control.admin.AdminHandler",
            "manager.control.leader.HeartbeatHandler",
            "manager.control.split.SplitCheck",
            "manager.membership.AddressController");

    private final String root;
    private final Map<String, ArchRule> rules = new LinkedHashMap<>();

    ArchitectureRules(String root) {
        this.root = root;
        addPackageDirection();
        addModuleContents();
        addLibraryFences();
        addPurity();
        addMemoryBudget();
        addLowLevels();
        addHouseStyle();
    }

    /** Every rule under a short name, in the order of definition. */
    Map<String, ArchRule> all() {
        return Collections.unmodifiableMap(rules);
    }

    /** The rule of this short name. */
    ArchRule named(String name) {
        return Objects.requireNonNull(rules.get(name), () -> "no rule is called " + name);
    }

    private void addPackageDirection() {
        // The released API in client creates its implementation, which uses the API's types.
        add("no-package-cycles", classes().should(new PackageCycles(absolute("client"))));
        forbid("protocol-stands-alone", "rpc", "common..", "client..", "rpc.support..");
        forbid("rpc-serves-both-sides", "rpc..", "client..");
        forbid("common-is-the-base", "common..", "rpc.*..", "client..");
        forbid(
                "raft-adapter-is-shared",
                "raft..",
                "client..",
                "support.archive..",
                "support.replica..",
                "support.restore..",
                "process..");
        forbid(
                "process-is-shared",
                "process..",
                "client..",
                "support.archive..",
                "support.replica..",
                "support.restore..");
    }

    private void addModuleContents() {
        String api = "(client|common\\.(error|id|ring|shardmap))\\.\\w+|rpc\\.support\\.(HostPort|EventLoops)";
        Predicate<JavaClass> isApi = type -> type.getModifiers().contains(JavaModifier.PUBLIC)
                && type.getName().matches(Pattern.quote(root) + "\\.(" + api + ")");
        add(
                "library-holds-what-its-api-reaches",
                classes()
                        .should(new Reachability(
                                "be reached from the API if they are in the library",
                                resideIn(List.of("client..")),
                                isApi))
                        .because("other code belongs to the module that runs it, or to ringkv-support"));
        add(
                "protocol-holds-what-client-or-shard-reaches",
                classes()
                        .should(new Reachability(
                                "be reached from the API or the state machine if they are in the protocol module",
                                resideIn(List.of("common..", "rpc.support..", "rpc.tls..")),
                                isApi.or(resideIn(List.of("shard..", "shardlog..")))))
                        .because("applications get this module with the library"));
    }

    private void addLibraryFences() {
        fence(
                "ratis-only-in-adapters",
                List.of("org.apache.ratis.."),
                List.of("raft..", "server.raft..", "manager.raft..", "testing.ratis..", "lab.sabotage.."),
                "Ratis words and types stay behind the adapter");
        fence(
                "mapdb-only-in-its-store",
                List.of("org.mapdb.."),
                List.of("store.storage.mapdb.."),
                "the store can be replaced");
        fence(
                "csv-only-in-transfer",
                List.of("de.siegmar.."),
                List.of("cli.transfer.."),
                "tables are read in one place");
        fence(
                "prometheus-only-in-metrics",
                List.of("io.prometheus..", "io.micrometer.prometheusmetrics.."),
                List.of("metrics.."),
                "the exposition format is chosen in one place");
        fence(
                "bouncy-castle-only-for-certificates",
                List.of("org.bouncycastle.."),
                List.of("process.tls.."),
                "only ringkv tls has it on its class path");
        fence(
                "yaml-only-in-configuration",
                List.of("org.snakeyaml.."),
                List.of("process.config.."),
                "files are read in one place");
    }

    private void addPurity() {
        add(
                "pure-packages-have-no-clock-or-randomness",
                noClasses()
                        .that(resideIn(pure()))
                        .should()
                        .callCodeUnitWhere(ForbiddenCalls.anyClockOrUnseededRandom())
                        .because("same input, same output: time and random numbers are parameters"));
        add(
                "pure-packages-have-no-threads-or-io",
                noClasses()
                        .that(resideIn(pure()))
                        .should()
                        .dependOnClassesThat(ForbiddenCalls.threadOrInputOutput())
                        .because("pure logic is called, it does not act"));
        add(
                "pure-packages-have-no-transport",
                noClasses()
                        .that(resideIn(pure()))
                        .should()
                        .dependOnClassesThat()
                        .resideInAnyPackage(
                                "io.grpc..", "io.netty..", "io.micrometer..", "org.apache.ratis..", "org.mapdb..")
                        .because("pure logic is called, it does not act"));
        add(
                "wall-clock-only-in-wiring",
                noClasses()
                        .that(resideOutside(MAY_READ_WALL_CLOCK))
                        .should()
                        .callCodeUnitWhere(ForbiddenCalls.wallClockOrUnseededRandom())
                        .because("clock and random source are handed in, so that tests own them"));
    }

    private void addMemoryBudget() {
        add(
                "heap-size-only-in-wiring",
                noClasses()
                        .that(resideOutside(List.of("jvm", "..main..", "app..", "node", "testing..", "lab..")))
                        .should()
                        .callMethod(Runtime.class, "maxMemory")
                        .because(
                                "every use of the heap takes its limit from MemoryBudget, whose shares add up to the heap"));
    }

    private void addLowLevels() {
        add(
                "low-levels-only-in-replay",
                noClasses()
                        .that(areOutside(MAY_ASK_FOR_LOW_LEVELS))
                        .should()
                        .accessFieldWhere(describe(
                                "it is a feature of a level up to " + Migration.LEVEL,
                                access -> access.getTargetOwner().isEquivalentTo(Feature.class)
                                        && Feature.valueOf(access.getName()).level() <= Migration.LEVEL))
                        .because("every level that is served has these features"));
        add(
                "few-classes-await-the-migration",
                noClasses()
                        .that(areOutside(MAY_AWAIT_MIGRATION).and(resideOutside(List.of("..migration"))))
                        .should()
                        .dependOnClassesThat()
                        .belongToAnyOf(Migration.class)
                        .because("behind the gate, no code needs to know of a lower level"));
    }

    /** @param names of packages or top-level classes, below the root */
    private DescribedPredicate<JavaClass> areOutside(List<String> names) {
        return describe(
                "are outside of " + names,
                type -> names.stream()
                        .noneMatch(name -> type.getName().matches(Pattern.quote(absolute(name)) + "([.$].*)?")));
    }

    private void addHouseStyle() {
        add(
                "standard-streams-only-in-commands",
                noClasses()
                        .that(resideOutside(List.of("cli..", "..main..", "lab.command..", "app..")))
                        .should()
                        .accessField(System.class, "out")
                        .orShould()
                        .accessField(System.class, "err")
                        .because("libraries and servers log"));
        add(
                "asynchronous-work-names-its-executor",
                noClasses()
                        .should()
                        .callCodeUnitWhere(ForbiddenCalls.defaultExecutor())
                        .because(
                                "on two cores the default has one thread, so a task that blocks would stop all others"));
        add(
                "records-are-values",
                classes()
                        .that()
                        .areRecords()
                        .should(new RecordsAreValues())
                        .because("a service is a class, which keeps its collaborators private"));
        add(
                "names-say-what-a-class-does",
                classes()
                        .that()
                        .resideOutsideOfPackages(absolute("rpc"), absolute("*.proto"))
                        .should()
                        .haveSimpleNameNotEndingWith("Util")
                        .andShould()
                        .haveSimpleNameNotEndingWith("Utils")
                        .andShould()
                        .haveSimpleNameNotEndingWith("Helper")
                        .andShould()
                        .haveSimpleNameNotEndingWith("Impl"));
    }

    private void forbid(String name, String from, String... to) {
        add(
                name,
                noClasses()
                        .that()
                        .resideInAPackage(absolute(from))
                        .should()
                        .dependOnClassesThat()
                        .resideInAnyPackage(absolute(List.of(to))));
    }

    private void fence(String name, List<String> library, List<String> allowed, String reason) {
        add(
                name,
                noClasses()
                        .that(resideOutside(allowed))
                        .should()
                        .dependOnClassesThat()
                        .resideInAnyPackage(library.toArray(String[]::new))
                        .because(reason));
    }

    private void add(String name, ArchRule rule) {
        if (rules.put(name, rule.as(name + ": " + rule.getDescription()).allowEmptyShould(true)) != null) {
            throw new IllegalStateException("two rules are called " + name);
        }
    }

    private DescribedPredicate<JavaClass> resideIn(List<String> packages) {
        return describe("reside in " + packages, JavaClass.Predicates.resideInAnyPackage(absolute(packages)));
    }

    private DescribedPredicate<JavaClass> resideOutside(List<String> packages) {
        return describe(
                "reside outside of " + packages,
                DescribedPredicate.not(JavaClass.Predicates.resideInAnyPackage(absolute(packages))));
    }

    private static List<String> pure() {
        return PURE_PACKAGES.stream().map(name -> name + "..").toList();
    }

    private String[] absolute(List<String> packages) {
        return packages.stream().map(this::absolute).toArray(String[]::new);
    }

    /** A package below the root; one that starts with ".." is meant anywhere below it. */
    private String absolute(String relative) {
        return relative.startsWith("..") ? root + relative : root + "." + relative;
    }

    /** Names of the packages that rules call pure, for the test that plants a violation in each. */
    static Stream<String> purePackages() {
        return PURE_PACKAGES.stream();
    }
}
