package io.ringkv.common;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * Skips a test whose prerequisite is missing. With {@code -Dringkv.prerequisites.required}, as in CI, it fails the
 * test.
 */
public final class Prerequisites {
    private Prerequisites() {}

    /** Requires a condition. The message says what is missing, and how to get it. */
    public static void require(boolean isPresent, String missing) {
        if (!isPresent && System.getProperty("ringkv.prerequisites.required") != null) {
            throw new AssertionError(missing);
        }
        Assumptions.assumeTrue(isPresent, missing);
    }

    /** Requires a program, on the path or unpacked by {@code scripts/install-test-programs}. */
    public static Path program(String name) {
        Optional<Path> found = Stream.concat(
                        Stream.of(SourceTree.path("target/programs/usr/bin")),
                        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                                .map(Path::of))
                .map(directory -> directory.resolve(name))
                .filter(Files::isExecutable)
                .findFirst();
        require(found.isPresent(), name + " is missing; run scripts/install-test-programs");
        return found.orElseThrow();
    }
}
