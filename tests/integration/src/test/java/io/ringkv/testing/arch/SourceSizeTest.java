package io.ringkv.testing.arch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backstop for the size of files, methods and packages. */
final class SourceSizeTest {
    private static final int MAX_LINES_PER_FILE = 500;
    private static final int MAX_LINES_PER_METHOD = 70;
    private static final int MAX_FILES_PER_PACKAGE = 30;

    private static List<SourceFile> sources = List.of();

    @BeforeAll
    static void readSources() {
        sources = SourceFile.ofAllModules();
    }

    @Test
    void noFileIsTooLong() {
        assertThat(sources.stream().flatMap(SourceSizeTest::tooLong)).isEmpty();
    }

    @Test
    void noMethodIsTooLong() {
        assertThat(sources.stream().flatMap(SourceSizeTest::tooLongMethods)).isEmpty();
    }

    @Test
    void noInternalPackageHasTooManyFiles() {
        Map<Path, Long> files = sources.stream()
                .map(SourceFile::path)
                .filter(path -> path.toString().contains("/src/main/") && !path.endsWith("package-info.java"))
                .collect(
                        Collectors.groupingBy(path -> Objects.requireNonNull(path.getParent()), Collectors.counting()));
        // Users compile against this package, so it cannot be split.
        assertThat(files.remove(SourceTree.path("client/library/src/main/java/io/ringkv/client")))
                .isNotNull();

        assertThat(files)
                .allSatisfy((directory, count) ->
                        assertThat(count).as("files in %s", directory).isLessThanOrEqualTo(MAX_FILES_PER_PACKAGE));
    }

    @Test
    void commentsImportsAndBlankLinesDoNotCount(@TempDir Path directory) throws IOException {
        Path path = Files.writeString(
                directory.resolve("Short.java"), "import a.B;\n\n/**\n * Text.\n */\nclass Short {\n    // Text.\n}\n");

        assertThat(SourceFile.read(List.of(path)).get(0).lines()).isEqualTo(2);
    }

    @Test
    void seesTheSourcesOfAllModules() {
        assertThat(sources)
                .map(source -> source.path().getFileName().toString())
                .contains("BuildVersion.java", "SourceSizeTest.java");
        assertThat(sources.stream().map(source -> source.path().toString()))
                .anyMatch(path -> path.contains("ratis-kv"))
                .anyMatch(path -> path.contains("shard-manager"))
                .anyMatch(path -> path.contains("tests"));
    }

    @Test
    void noticesWhatIsTooLong(@TempDir Path directory) throws IOException {
        Path path = directory.resolve("Long.java");
        Files.writeString(path, """
                class Long {
                    void fits() {%s}

                    void tooLong() {%s}
                }
                """.formatted("\n".repeat(MAX_LINES_PER_METHOD - 1), ";\n".repeat(MAX_LINES_PER_FILE)));
        SourceFile source = SourceFile.read(List.of(path)).get(0);

        assertThat(tooLong(source)).hasSize(1);
        assertThat(tooLongMethods(source)).singleElement().asString().contains("tooLong at line");
    }

    private static Stream<String> tooLong(SourceFile source) {
        return source.lines() <= MAX_LINES_PER_FILE
                ? Stream.empty()
                : Stream.of("%s: %d lines (at most %d)".formatted(source.path(), source.lines(), MAX_LINES_PER_FILE));
    }

    private static Stream<String> tooLongMethods(SourceFile source) {
        return source.linesPerMethod().entrySet().stream()
                .filter(method -> method.getValue() > MAX_LINES_PER_METHOD)
                .map(method -> "%s: method %s has %d lines (at most %d)"
                        .formatted(source.path(), method.getKey(), method.getValue(), MAX_LINES_PER_METHOD));
    }
}
