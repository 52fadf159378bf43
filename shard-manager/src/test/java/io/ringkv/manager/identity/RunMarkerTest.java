package io.ringkv.manager.identity;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RunMarkerTest {

    @TempDir
    Path directory;

    @Test
    void trustsAFreshDirectoryAndAnOrderlyStop() {
        RunMarker first = RunMarker.read(directory, "boot1");
        assertThat(first.isAfterDisorder()).isFalse();
        first.begin();
        first.end();

        assertThat(RunMarker.read(directory, "boot2").isAfterDisorder()).isFalse();
    }

    @Test
    void trustsAKilledProcessOnAHostThatRanOn() {
        RunMarker.read(directory, "boot1").begin();

        assertThat(RunMarker.read(directory, "boot1").isAfterDisorder()).isFalse();
    }

    @Test
    void distrustsAHostThatRebootedOrHasNoBootId() {
        RunMarker.read(directory, "boot1").begin();
        assertThat(RunMarker.read(directory, "boot2").isAfterDisorder()).isTrue();
        assertThat(RunMarker.read(directory, "").isAfterDisorder()).isTrue();

        RunMarker.read(directory, "").begin();
        assertThat(RunMarker.read(directory, "").isAfterDisorder()).isTrue();
    }

    @Test
    void staysDistrustfulUntilTheNextRunBegins() {
        RunMarker.read(directory, "boot1").begin();
        RunMarker second = RunMarker.read(directory, "boot2");
        assertThat(RunMarker.read(directory, "boot2").isAfterDisorder()).isTrue();

        second.begin();

        assertThat(RunMarker.read(directory, "boot2").isAfterDisorder()).isFalse();
    }

    /** Guards against: one bad bit in a file that only warns keeps the manager from starting. */
    @Test
    void distrustsADamagedFile() throws IOException {
        RunMarker.read(directory, "boot1").begin();
        Path file = directory.resolve("running");
        byte[] bytes = Files.readAllBytes(file);
        bytes[2] ^= (byte) 0x80;
        Files.write(file, bytes);

        assertThat(RunMarker.read(directory, "boot1").isAfterDisorder()).isTrue();
    }
}
