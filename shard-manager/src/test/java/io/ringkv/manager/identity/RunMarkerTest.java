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
        RunMarker first = RunMarker.look(directory, "boot1");
        assertThat(first.isAfterDisorder()).isFalse();
        first.begin();
        first.end();

        assertThat(RunMarker.look(directory, "boot2").isAfterDisorder()).isFalse();
    }

    @Test
    void trustsAKilledProcessOnAHostThatRanOn() {
        RunMarker.look(directory, "boot1").begin();

        assertThat(RunMarker.look(directory, "boot1").isAfterDisorder()).isFalse();
    }

    @Test
    void distrustsAHostThatRebootedOrHasNoBootId() {
        RunMarker.look(directory, "boot1").begin();
        assertThat(RunMarker.look(directory, "boot2").isAfterDisorder()).isTrue();
        assertThat(RunMarker.look(directory, "").isAfterDisorder()).isTrue();

        RunMarker.look(directory, "").begin();
        assertThat(RunMarker.look(directory, "").isAfterDisorder()).isTrue();
    }

    @Test
    void staysDistrustfulUntilTheNextRunBegins() {
        RunMarker.look(directory, "boot1").begin();
        RunMarker second = RunMarker.look(directory, "boot2");
        assertThat(RunMarker.look(directory, "boot2").isAfterDisorder()).isTrue();

        second.begin();

        assertThat(RunMarker.look(directory, "boot2").isAfterDisorder()).isFalse();
    }

    /** Guards against: one bad bit in a file that only warns keeps the manager from starting. */
    @Test
    void distrustsADamagedFile() throws IOException {
        RunMarker.look(directory, "boot1").begin();
        Path file = directory.resolve("running");
        byte[] bytes = Files.readAllBytes(file);
        bytes[2] ^= (byte) 0x80;
        Files.write(file, bytes);

        assertThat(RunMarker.look(directory, "boot1").isAfterDisorder()).isTrue();
    }
}
