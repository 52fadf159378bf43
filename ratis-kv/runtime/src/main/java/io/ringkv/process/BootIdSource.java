package io.ringkv.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Identifies the current boot of the host. Data that was written but not fsynced can be lost only across a reboot. */
@FunctionalInterface
public interface BootIdSource {
    /** The file in which Linux exposes the boot id. */
    Path LINUX_FILE = Path.of("/proc/sys/kernel/random/boot_id");

    /** Returns a value that is unique to the current boot, or an empty string if it is unknown. */
    String bootId();

    /** The boot id of the Linux kernel; empty on other systems. */
    static BootIdSource system() {
        return of(LINUX_FILE);
    }

    /** Reads the boot id from a file; empty if the file cannot be read. */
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
