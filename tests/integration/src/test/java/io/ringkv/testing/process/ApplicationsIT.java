package io.ringkv.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Prerequisites;
import io.ringkv.common.SourceTree;
import io.ringkv.support.build.BuildVersion;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The artifacts of this build in applications that choose other versions of their libraries. Maven builds the projects
 * in the test resource {@code applications}, so each runs on the class path that its users would get.
 */
@Tag("system")
@RingKvTest(servers = 1, managers = 1, shards = 1, settings = "etcd.port=0")
final class ApplicationsIT {
    private static final String VERSION = BuildVersion.current();
    private static final Path PROJECTS = SourceTree.path("tests/integration/src/test/resources/applications");
    private static final Map<String, String> MODULES = Map.ofEntries(
            Map.entry("ringkv-protocol", "client/protocol"),
            Map.entry("ringkv-client", "client/library"),
            Map.entry("ringkv-client-shaded", "client/shaded"),
            Map.entry("ringkv-support", "client/support"),
            Map.entry("ringkv-runtime", "ratis-kv/runtime"),
            Map.entry("ringkv-raft", "ratis-kv/raft"),
            Map.entry("ringkv-shard", "ratis-kv/shard"),
            Map.entry("ringkv-store", "ratis-kv/store"),
            Map.entry("ringkv-gateway", "ratis-kv/gateway"),
            Map.entry("ringkv-member", "ratis-kv/member"),
            Map.entry("ringkv-etcd", "ratis-kv/etcd"),
            Map.entry("ringkv-server", "ratis-kv/server"),
            Map.entry("ringkv-node", "ratis-kv/node"),
            Map.entry("ringkv-manager", "shard-manager"),
            Map.entry("ringkv-testing", "ratis-kv/testkit"));

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private static Path directory;

    @BeforeAll
    static void build() throws IOException, InterruptedException {
        Path projects = directory.resolve("applications");
        try (Stream<Path> files = Files.walk(PROJECTS)) {
            for (Path file : files.toList()) {
                Files.copy(file, projects.resolve(PROJECTS.relativize(file)));
            }
        }
        List<String> command = List.of(
                System.getProperty("maven.command", "mvn"),
                "--batch-mode",
                "--quiet",
                "--file=" + projects,
                "-Dmaven.repo.local=" + repositoryWithThisBuild(),
                "-Dringkv.version=" + VERSION,
                "-Dringkv.openapi="
                        + SourceTree.path("ratis-kv/gateway/src/main/resources/io/ringkv/gateway/api/openapi.json"),
                "generate-sources",
                "compiler:compile",
                "dependency:build-classpath");
        String options = System.getenv().getOrDefault("MAVEN_OPTS", "") + " -XX:TieredStopAtLevel=1";
        try (CommandRun maven = CommandRun.start(directory, Map.of("MAVEN_OPTS", options), command)) {
            // The first run downloads the applications' libraries.
            maven.process().waitFor(3, TimeUnit.MINUTES);
            assertThat(maven.exitCode()).as(maven.said()).isZero();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "spring-boot, , netty-transport-4.1.",
        "protobuf-3, , protobuf-java-3.25.",
        "protobuf-4, , protobuf-java-4.32.",
        "grpc, WithGrpc, grpc-netty-1.64.",
        "shaded, WithGrpc, protobuf-java-3.21.",
        "test-kit, WithCluster, netty-transport-4.2.",
        "junit-6, WithJUnit, junit-jupiter-engine-6."
    })
    void runsBesideItsOwnLibraries(String project, @Nullable String program, String jar, EmbeddedCluster cluster)
            throws IOException {
        assertThat(classPath(project)).contains(jar);

        try (CommandRun run = start(classPath(project), program, cluster)) {
            assertThat(run.exitCode()).as(run.said()).isZero();
            assertThat(run.out().lines()).containsExactly("got new", "scanned new", "scanned 7", "status true");
            assertThat(run.err()).doesNotContain("mixed-library-versions");
        }
    }

    @Test
    void theClientNamesMixedVersionsAndTheWayOut(EmbeddedCluster cluster) throws IOException {
        try (CommandRun run = start(classPath("mixed"), "OnlyConnect", cluster)) {
            assertThat(run.exitCode()).isNotZero();
            assertThat(run.err())
                    .contains("event=mixed-library-versions library=gRPC versions=1.64,", "grpc-bom")
                    .contains("UNSUPPORTED_LIBRARY", "protobuf-java is older", "Depend on ringkv-client-shaded");
        }
    }

    @Test
    void theClientNamesAnOldNettyAndTheWayOut(EmbeddedCluster cluster) throws IOException {
        try (CommandRun run = start(classPath("old-netty"), "OnlyConnect", cluster)) {
            assertThat(run.exitCode()).isNotZero();
            assertThat(run.err()).contains("UNSUPPORTED_LIBRARY", "Netty is older", "Depend on ringkv-client-shaded");
        }
    }

    @Test
    void theTestKitSaysToDeclareItBeforeTheShadedClient(EmbeddedCluster cluster) throws IOException {
        String shadedFirst = jarOf("ringkv-client-shaded") + File.pathSeparator + classPath("test-kit");
        try (CommandRun run = start(shadedFirst, "WithCluster", cluster)) {
            assertThat(run.exitCode()).isNotZero();
            assertThat(run.err()).contains("Declare ringkv-testing before it");
        }
    }

    @Test
    void theShadedClientSharesNoClassWithAnApplication() throws IOException {
        assertThat(classPath("shaded")).doesNotContain("ringkv-client-" + VERSION, "grpc-netty-1.");
        try (ZipFile jar = new ZipFile(jarOf("ringkv-client-shaded").toFile())) {
            assertThat(jar.stream()
                            .map(ZipEntry::getName)
                            .filter(name -> name.matches(".*\\.class|META-INF/services/.+")))
                    .isNotEmpty()
                    .allMatch(name -> name.matches("(META-INF/services/)?io.ringkv..*"));
        }
    }

    @Test
    void aGeneratedClientSendsATtlAndReadsLargeNumbers(EmbeddedCluster cluster) throws IOException {
        String http = Objects.requireNonNull(
                cluster.server("s1").gateway().addresses().get("http"));
        try (CommandRun run = start(classPath("openapi"), "WithOpenApi", http)) {
            assertThat(run.exitCode()).as(run.said()).isZero();
            assertThat(run.out().lines()).containsExactly("expires true", "counted 3000000001");
        }
    }

    @Test
    void jetcdCountsExactlyWith64CompetingCallers(EmbeddedCluster cluster) throws IOException {
        String etcd = Objects.requireNonNull(
                cluster.server("s1").gateway().addresses().get("etcd"));
        try (CommandRun run = start(classPath("jetcd"), "WithJetcd", etcd)) {
            assertThat(run.exitCode()).as(run.said()).isZero();
            assertThat(run.out().lines())
                    .containsExactly(
                            "transactions 64, events in order 64",
                            "lock holders 64",
                            "leaders 64",
                            "renewed for 600, handed over false",
                            "keys of the revoked holder 0",
                            "vacant NoLeaderException",
                            "observed ann",
                            "observed anna",
                            "observed bob, leader bob",
                            "deposed NotLeaderException");
        }
    }

    @Test
    void theSystemsProtocCompilesTheProtocol() throws IOException {
        Path root = SourceTree.path("client/protocol/src/main/proto");
        List<String> command = new ArrayList<>(
                List.of(Prerequisites.program("protoc").toString(), "-I" + root, "--python_out=" + directory));
        try (Stream<Path> files = Files.walk(root)) {
            files.filter(Files::isRegularFile).map(Path::toString).forEach(command::add);
        }
        try (CommandRun run = CommandRun.start(directory, Map.of(), command)) {
            assertThat(run.exitCode()).as(run.said()).isZero();
            assertThat(directory.resolve("ringkv/v1/kv_pb2.py")).isNotEmptyFile();
        }
    }

    private static CommandRun start(String classPath, @Nullable String program, EmbeddedCluster cluster) {
        return start(classPath, program, cluster.endpoints());
    }

    private static CommandRun start(String classPath, @Nullable String program, String address) {
        return CommandRun.start(
                directory,
                Map.of(),
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + directory,
                        "-cp",
                        classPath,
                        program == null
                                ? "Application"
                                : PROJECTS.resolve("programs/" + program + ".java")
                                        .toString(),
                        address,
                        "{" + UUID.randomUUID() + "}"));
    }

    private static String classPath(String project) throws IOException {
        Path target = directory.resolve("applications").resolve(project).resolve("target");
        return target.resolve("classes") + File.pathSeparator + Files.readString(target.resolve("class-path"));
    }

    /** A local repository that links to the user's for everything except RingKV, so that nothing is installed there. */
    private static Path repositoryWithThisBuild() throws IOException {
        Path users =
                Path.of(System.getProperty("localRepository", System.getProperty("user.home") + "/.m2/repository"));
        Path repository = directory.resolve("repository");
        linkAllBut("io", users, repository);
        linkAllBut("ringkv", users.resolve("io"), repository.resolve("io"));
        install(SourceTree.path("pom.xml"), "ringkv-parent", "pom", repository);
        for (Map.Entry<String, String> module : MODULES.entrySet()) {
            install(SourceTree.path(module.getValue() + "/pom.xml"), module.getKey(), "pom", repository);
            install(jarOf(module.getKey()), module.getKey(), "jar", repository);
        }
        return repository;
    }

    private static void linkAllBut(String name, Path source, Path target) throws IOException {
        Files.createDirectories(target);
        try (Stream<Path> entries = Files.list(source)) {
            for (Path entry : entries.filter(each -> !each.endsWith(name)).toList()) {
                Files.createSymbolicLink(target.resolve(entry.getFileName()), entry);
            }
        }
    }

    private static void install(Path file, String artifact, String extension, Path repository) throws IOException {
        Path home = Files.createDirectories(repository.resolve(Path.of("io", "ringkv", artifact, VERSION)));
        Files.copy(file, home.resolve(artifact + "-" + VERSION + "." + extension));
    }

    private static Path jarOf(String artifact) {
        return SourceTree.path(MODULES.get(artifact) + "/target/" + artifact + "-" + VERSION + ".jar");
    }
}
