package io.ringkv.cli.doctor;

import io.ringkv.common.time.NanoClock;
import io.ringkv.support.file.DiskCapacity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/**
 * Measurements of a machine and one of its disks.
 *
 * @param syncMedianMicros median time to write and fsync 4 KiB
 * @param syncWorstMicros longest such time
 * @param freeBytes free space on the disk
 * @param totalBytes size of the disk
 * @param openFiles the limit on open files
 * @param javaVersion feature version of this JVM
 */
record MachineFacts(
        long syncMedianMicros,
        long syncWorstMicros,
        long freeBytes,
        long totalBytes,
        OpenFileLimit openFiles,
        int javaVersion) {
    private static final int SYNCS = 100;
    private static final int BLOCK_BYTES = 4_096;
    private static final int NANOS_PER_MICRO = 1_000;

    /**
     * Takes the measurements with a temporary file in the directory, which is deleted afterwards. Takes at most a
     * second unless the disk is very slow.
     */
    static MachineFacts measure(Path directory, NanoClock clock) throws IOException {
        Path file = Files.createTempFile(directory, "ringkv-doctor", ".tmp");
        long[] micros = new long[SYNCS];
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            for (int i = 0; i < SYNCS; i++) {
                long begin = clock.nanos();
                channel.write(ByteBuffer.allocate(BLOCK_BYTES));
                channel.force(false);
                micros[i] = (clock.nanos() - begin) / NANOS_PER_MICRO;
            }
        } finally {
            Files.deleteIfExists(file);
        }
        Arrays.sort(micros);
        return new MachineFacts(
                micros[SYNCS / 2],
                micros[SYNCS - 1],
                DiskCapacity.usableBytes(directory),
                DiskCapacity.of(directory),
                OpenFileLimit.find(directory, Path.of("/proc")),
                Runtime.version().feature());
    }
}
