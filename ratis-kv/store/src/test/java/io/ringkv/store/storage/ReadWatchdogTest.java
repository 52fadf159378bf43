package io.ringkv.store.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ReadWatchdogTest {
    private static final Path TABLE = Path.of("n1/store/1.table");

    private final List<IOException> hangs = new ArrayList<>();
    private final ReadWatchdog watchdog = new ReadWatchdog(Path.of("n1"), 60_000, hangs::add);

    private void readFor(Path file, int checks) {
        try (ReadWatchdog.Read unused = new ReadWatchdog.Read(file)) {
            IntStream.range(0, checks).forEach(i -> watchdog.check());
        }
    }

    @Test
    void reportsAReadThatLastsAMinuteOnce() {
        readFor(TABLE, 200);

        assertThat(hangs).singleElement().asString().contains(TABLE + " has not returned within 60 s");
    }

    @Test
    void slowReadsThatReturnAndThoseOfAnotherServerAreNoHang() {
        readFor(Path.of("n10/store/1.table"), 200);
        readFor(TABLE, 119);
        readFor(TABLE, 119);
        watchdog.check();

        assertThat(hangs).isEmpty();
    }
}
