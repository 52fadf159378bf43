package io.ringkv.process.tls;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.support.file.AccessRulesFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Stops a process, before it has changed anything, whose operator has not decided who may use it.
 *
 * <p>Invariants: a process that other hosts can reach accepts plaintext only with a written {@code tls.mode}. A process
 * that has served without TLS or without users begins to refuse its peers or clients only by a written setting, or as
 * the only member of its cluster.
 */
public final class Exposure {
    /** This file in a data directory records that a process has required authentication there. */
    private static final String REQUIRED_FILE = "authentication-required";

    /** What a data directory says about its cluster. */
    public enum Membership {
        NONE,
        ALONE,
        WITH_OTHERS
    }

    private Exposure() {}

    /** Throws {@code INVALID_CONFIG_VALUE}, which names both ways, unless the operator has decided. */
    public static void check(TlsConfig tls, String listenHost, Path directory, Membership membership) {
        if (tls.mode() == TlsMode.OFF && !tls.isModeWritten() && isExposed(listenHost)) {
            throw Undecided.withoutKey(
                    "Other hosts could reach this process on " + listenHost + ", and it has no key",
                    "pass its cluster.key with --key");
        }
        if (!tls.requiresAuthentication()
                || tls.auth().mode() != AuthConfig.Mode.AUTO
                || membership == Membership.NONE
                || Files.exists(directory.resolve(REQUIRED_FILE))) {
            return;
        }
        if (tls.key() != null && !tls.isModeWritten() && membership == Membership.WITH_OTHERS) {
            throw Undecided.refusal(
                    "This process has a key, but its cluster has run without one, and would not hear it",
                    "To move the cluster to TLS while it serves, set tls.mode to allow. If you restart all its"
                            + " processes at once, set it to require. To keep the cluster open, set tls.mode to off");
        }
        if (tls.key() == null && hasServedWithoutUsers(directory)) {
            throw Undecided.refusal(
                    "TLS implies authentication, but this cluster has served clients without users",
                    "Give the clients their users and run ringkv auth enable, or set auth.mode to required. To go on"
                            + " serving everybody who reaches a port, set auth.mode to optional");
        }
    }

    /** Damaged rules are not trusted, so the process then waits for those of a manager. */
    private static boolean hasServedWithoutUsers(Path directory) {
        try {
            return !AccessRulesFile.read(directory).getEnabled();
        } catch (IOException e) {
            return e instanceof NoSuchFileException;
        }
    }

    /** Records the decision in a data directory that is open, before its process joins a cluster. */
    public static void record(TlsConfig tls, Path directory) throws IOException {
        Path file = directory.resolve(REQUIRED_FILE);
        if (tls.requiresAuthentication() && !Files.exists(file)) {
            DurableFiles.replace(file, new byte[0]);
        }
    }

    /** Whether other hosts may reach a port on this host. */
    static boolean isExposed(String listenHost) {
        InetAddress bound = new InetSocketAddress(listenHost, 0).getAddress();
        return bound == null || !bound.isLoopbackAddress();
    }
}
