package io.ringkv.common.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

final class DurableFilesTest {
    private static final int LENGTH = 5_000_001;

    /** An fsync alone is not enough: it writes only the pages that the kernel considers dirty. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void writesEveryByteAgainAndChangesNone(@TempDir Path directory) throws IOException {
        byte[] bytes = new byte[LENGTH];
        new Random(1).nextBytes(bytes);
        Path file = Files.write(directory.resolve("log"), bytes);
        long before = bytesWritten();

        DurableFiles.writeAgain(file);

        assertThat(bytesWritten() - before).isGreaterThanOrEqualTo(LENGTH);
        assertThat(Files.readAllBytes(file)).isEqualTo(bytes);
    }

    /** All that this process has given to the system to write. */
    private static long bytesWritten() throws IOException {
        return Files.readAllLines(Path.of("/proc/self/io")).stream()
                .filter(line -> line.startsWith("wchar: "))
                .mapToLong(line -> Long.parseLong(line.substring("wchar: ".length())))
                .sum();
    }
}
