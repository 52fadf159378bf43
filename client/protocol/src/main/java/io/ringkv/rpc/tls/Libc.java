package io.ringkv.rpc.tls;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Finds the JVM's C library. The builds of BoringSSL in Netty and Ratis need glibc, and loading one can crash a JVM on
 * musl, as in Alpine.
 */
final class Libc {
    static final boolean IS_MUSL = isMusl(Path.of("/proc/self/maps"));

    private Libc() {}

    /** @param maps lists the files that the process has mapped */
    static boolean isMusl(Path maps) {
        try {
            return Files.readString(maps, StandardCharsets.ISO_8859_1).contains("/ld-musl-");
        } catch (IOException notLinux) {
            return false;
        }
    }
}
