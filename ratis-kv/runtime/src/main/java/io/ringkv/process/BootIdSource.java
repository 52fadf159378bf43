package io.ringkv.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Tells runs of the host's operating system apart: what was written but not forced is lost only between two of them. */
@FunctionalInterface
public interface BootIdSource {
    /** Where Linux tells it. */
    Path LINUX_FILE = Path.of("/proc/sys/kernel/random/boot_id");

    /** A text that is the same as long as the operating system runs, and never again; empty when it cannot be known. */
    String bootId();

    /** The one of the Linux kernel; empty elsewhere. */
    static BootIdSource system() {
        return of(LINUX_FILE);
    }

    /** What a file says; empty if it cannot be read. */
    static BootIdSource of(Path source) {
        return () -> {
            try {
                return Files.readString(source).strip();
            } catch (IOException e) {
                return "";
            }
        };
    }
}
