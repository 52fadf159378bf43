package io.ringkv.manager.identity;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the file {@code addresses}, which lists the last known client addresses of the cluster's processes, one per
 * line. It is only a hint: it lets a manager find the current members after all those it knew have been replaced.
 * Thread-safe.
 */
public final class KnownAddresses {

    private static final Logger LOG = LoggerFactory.getLogger(KnownAddresses.class);
    private static final String FILE = "addresses";
    private static final int KEPT_MAX = 32;

    private final Path file;
    private List<String> written;

    private KnownAddresses(Path file, List<String> written) {
        this.file = file;
        this.written = written;
    }

    /** Reads the file; one that is missing or cannot be read is as good as empty. */
    public static KnownAddresses read(Path directory) {
        Path file = directory.resolve(FILE);
        try {
            List<String> lines = Files.readAllLines(file, StandardCharsets.UTF_8).stream()
                    .map(String::strip)
                    .filter(line -> HostPort.parseOrNull(line) != null)
                    .limit(KEPT_MAX)
                    .toList();
            return new KnownAddresses(file, lines);
        } catch (NoSuchFileException e) {
            return new KnownAddresses(file, List.of());
        } catch (IOException e) {
            LOG.warn("event=addresses-unreadable file={} reason=\"{}\"", file, e.getMessage());
            return new KnownAddresses(file, List.of());
        }
    }

    /** The addresses. */
    public synchronized List<String> all() {
        return written;
    }

    /** Replaces them, if they are others; a bounded number is kept. */
    public synchronized void write(List<String> addresses) {
        List<String> kept = addresses.stream().limit(KEPT_MAX).toList();
        if (kept.isEmpty() || kept.equals(written)) {
            return;
        }
        try {
            DurableFiles.replace(file, (String.join("\n", kept) + "\n").getBytes(StandardCharsets.UTF_8));
            written = kept;
        } catch (IOException e) {
            LOG.warn("event=addresses-not-stored file={} reason=\"{}\"", file, e.getMessage());
        }
    }
}
