package io.ringkv.support.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.SourceTree;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compiles deliberate bugs into copies of the archive's sources. The simulation of {@link ArchiveTest} must catch each
 * in its first seeds.
 */
@Tag("soak")
final class ArchiveMutantsTest {
    private static final int SEEDS = 8;
    private static final String LIBRARY = "client/library/src/main/java/io/ringkv/client/";
    private static final String SUPPORT = "client/support/src/main/java/io/ringkv/support/";

    private record Edit(String file, String right, String wrong) {}

    private record Mutant(String bug, List<Edit> edits) {
        Mutant(String bug, Edit... edits) {
            this(bug, List.of(edits));
        }

        @Override
        public String toString() {
            return bug;
        }
    }

    static List<Mutant> mutants() {
        Edit acceptsGaps = new Edit("archive/PointReader", "piece.getAfter() <= replay.reached", "true");
        return List.of(
                new Mutant(
                        "the replay starts at a base's last cut",
                        new Edit(
                                "archive/BaseCopy",
                                "new Written(description.",
                                "new Written(description.setRevision(newest.state().revisions()"
                                        + ".getOrDefault(source, description.getRevision()))."),
                        new Edit(
                                "archive/PointReader",
                                "!base.nextRecord().getBase().equals(expected)",
                                "base.nextRecord() == null")),
                new Mutant(
                        "a point inside a base is accepted",
                        new Edit("archive/ArchiveWriter", "base.lastCut() <= cut", "base.firstCut() <= cut")),
                new Mutant(
                        "a base that is ahead of its cut serves that cut",
                        new Edit(
                                "archive/ArchiveWriter",
                                "isAheadOfCut ? begunCuts + 1 : base.lastCut()",
                                "base.lastCut()")),
                new Mutant(
                        "a gap is bridged",
                        new Edit("archive/ArchiveWriter", "base.firstCut() >= since", "true"),
                        acceptsGaps),
                new Mutant(
                        "a missing segment is ignored",
                        new Edit(
                                "archive/PointReader",
                                "int segment = number;",
                                "int segment = number; if (archive.bytesOf(Kind.SEGMENT, segment) == 0) { continue; }"),
                        new Edit("archive/PointReader", "if (!replay.isComplete())", "if (false)"),
                        acceptsGaps),
                new Mutant(
                        "a child is followed from its current revision",
                        new Edit(
                                "backup/ChangeFeed",
                                "cursor.position.revision(), cursor.tag",
                                "Waits.result(shards.call(half.id(), OperationType.OPERATION_TYPE_RETAIN,"
                                        + " io.ringkv.rpc.RetainOp.getDefaultInstance(), timeout)).getRevision(), cursor.tag"),
                        acceptsGaps),
                new Mutant(
                        "keys with a lease are dropped while writing",
                        new Edit(
                                "archive/ArchiveWriter",
                                "segment.add(change.getEntry());",
                                "if (!source.isNative() || change.getEntry().getLease().isEmpty()) { segment.add(change.getEntry()); }")),
                new Mutant(
                        "timelines are not compared",
                        new Edit("backup/OneHistory", "hasEnded |= !continues(seen, state);", "")),
                new Mutant(
                        "pruning goes by age",
                        new Edit(
                                "archive/Retention",
                                "Math.min(Archive.firstSegment(kept), ",
                                "Math.min(kept.getLastSegment(), ")));
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void isCaught(Mutant mutant, @TempDir Path directory) throws Exception {
        Runnable simulation = simulation(directory, mutant.edits);

        assertThatThrownBy(simulation::run)
                .satisfies(caught -> System.out.println(
                        mutant + ": " + caught.toString().lines().limit(3).toList()))
                .isInstanceOfAny(AssertionError.class, RingKvException.class);
    }

    @Test
    void theUnchangedSourcesPass(@TempDir Path directory) throws Exception {
        assertThatCode(simulation(directory, List.of(new Edit("archive/Retention", "void prune(", "void prune(")))::run)
                .doesNotThrowAnyException();
    }

    private static Runnable simulation(Path directory, List<Edit> edits) throws Exception {
        List<String> arguments = new ArrayList<>(List.of(
                "-proc:none",
                "-implicit:none",
                "-cp",
                System.getProperty("java.class.path"),
                "-d",
                directory.toString()));
        for (Edit edit : edits) {
            Path source = SourceTree.path((edit.file.startsWith("archive/") ? SUPPORT : LIBRARY) + edit.file + ".java");
            Path copy = directory.resolve(source.getFileName());
            String text = Files.readString(Files.exists(copy) ? copy : source);
            assertThat(text).as("%s has changed, so adapt the mutant", source).containsOnlyOnce(edit.right);
            arguments.add(Files.writeString(copy, text.replace(edit.right, edit.wrong))
                    .toString());
        }
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();
        Constructor<? extends Runnable> constructor = new Loader(directory)
                .loadClass(Simulation.class.getName())
                .asSubclass(Runnable.class)
                .getDeclaredConstructor(Path.class);
        constructor.setAccessible(true);
        return constructor.newInstance(directory);
    }

    private record Simulation(Path directory) implements Runnable {
        @Override
        public void run() {
            try {
                for (int seed = 1; seed <= SEEDS; seed++) {
                    ArchiveTest.checkPoints(seed, directory.resolve("archive-" + seed));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Loads both packages again, and prefers the classes in a directory. */
    private static final class Loader extends ClassLoader {
        private final Path directory;

        Loader(Path directory) {
            super(ArchiveMutantsTest.class.getClassLoader());
            this.directory = directory;
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.matches("io\\.ringkv\\.(support\\.archive|client\\.backup)\\..*")
                    || findLoadedClass(name) != null) {
                return super.loadClass(name, resolve);
            }
            String file = name.replace('.', '/') + ".class";
            Path mutated = directory.resolve(file);
            try (InputStream in = Files.exists(mutated) ? Files.newInputStream(mutated) : getResourceAsStream(file)) {
                byte[] bytes = in.readAllBytes();
                return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }
}
