package io.ringkv.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The bytes that all processes have read from a block device and written to it, including the file system's journal.
 * {@code /proc/PID/io} would charge a whole large folio of the page cache for each write to it.
 */
record DeviceBytes(double read, double written) {
    private static final int SECTORS_READ = 2;
    private static final int SECTORS_WRITTEN = 6;

    /** Those of the device that holds a directory; NaN if it has none. */
    static DeviceBytes under(Path directory) throws IOException {
        long device = (Long) Files.getAttribute(directory, "unix:dev");
        long major = (device >> 8) & 0xfff;
        long minor = (device & 0xff) | ((device >> 12) & 0xfff00);
        Path statistics = Path.of("/sys/dev/block/" + major + ":" + minor + "/stat");
        if (!Files.exists(statistics)) {
            return new DeviceBytes(Double.NaN, Double.NaN);
        }
        String[] fields = Files.readString(statistics).strip().split(" +", -1);
        return new DeviceBytes(
                512.0 * Long.parseLong(fields[SECTORS_READ]), 512.0 * Long.parseLong(fields[SECTORS_WRITTEN]));
    }

    /** The KiB of each operation since an earlier reading. */
    Figures since(DeviceBytes before, double operations) {
        return new Figures()
                .with("read", (read - before.read) / 1024 / operations)
                .with("written", (written - before.written) / 1024 / operations);
    }
}
