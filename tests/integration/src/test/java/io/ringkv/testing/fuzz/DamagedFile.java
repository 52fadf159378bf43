package io.ringkv.testing.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;

/** A file that is damaged again and again: its reader parses it or refuses it with a clear error. */
public final class DamagedFile {
    private static final int ROUNDS = 300;

    private DamagedFile() {}

    /** Reads the file, and checks what was read. */
    @FunctionalInterface
    public interface Reading {
        void read() throws IOException;
    }

    /** Damages the file as it is now; the seed is that of {@code -Dringkv.seed}, or a new one. */
    public static void assertReadOrRefused(Path file, Reading reading) throws IOException {
        byte[] whole = Files.readAllBytes(file);
        long seed = Long.getLong("ringkv.seed", System.nanoTime());
        SplittableRandom random = new SplittableRandom(seed);
        for (int round = 0; round < ROUNDS; round++) {
            Files.write(file, Mutations.of(whole, random));
            try {
                reading.read();
            } catch (RingKvException refusal) {
                assertThat(refusal.getMessage()).isNotBlank();
            } catch (RuntimeException e) {
                throw new AssertionError("seed " + seed + ", round " + round, e);
            }
        }
    }
}
