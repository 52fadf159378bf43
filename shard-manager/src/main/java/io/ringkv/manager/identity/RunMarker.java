package io.ringkv.manager.identity;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Detects how the last run ended. The file {@code running} holds the host's boot id while the manager runs, and is
 * deleted on a clean shutdown.
 *
 * <p>This matters because Ratis writes its vote to a file whose directory entry is not fsynced. A killed process loses
 * nothing by that, but a host that loses power may. Not thread-safe.
 */
public final class RunMarker {

    private static final String FILE = "running";

    private final Path file;
    private final String bootId;
    private final boolean isAfterUncleanShutdown;

    private RunMarker(Path file, String bootId, boolean isAfterUncleanShutdown) {
        this.file = file;
        this.bootId = bootId;
        this.isAfterUncleanShutdown = isAfterUncleanShutdown;
    }

    /**
     * Looks how the last run ended.
     *
     * @param bootId the same as long as the host's operating system runs, and never again; empty when it cannot be
     *     known
     */
    public static RunMarker read(Path directory, String bootId) {
        Path file = directory.resolve(FILE);
        try {
            if (!Files.exists(file)) {
                return new RunMarker(file, bootId, false);
            }
            // Bytes that are not text count as an unknown boot id.
            String before = new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip();
            boolean isSameRunOfTheHost = !bootId.isEmpty() && bootId.equals(before);
            return new RunMarker(file, bootId, !isSameRunOfTheHost);
        } catch (IOException e) {
            throw failed(file, e);
        }
    }

    /** What the last run left does not matter any more: nothing of it is used. */
    static void forget(Path directory) throws IOException {
        Files.deleteIfExists(directory.resolve(FILE));
    }

    /** Whether the host may have lost writes that were not fsynced since the manager last ran. */
    public boolean isAfterDisorder() {
        return isAfterUncleanShutdown;
    }

    /** From now on the manager runs. To be called once what the last run left has been dealt with. */
    public void begin() {
        try {
            DurableFiles.replace(file, bootId.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw failed(file, e);
        }
    }

    /** Records a clean shutdown. */
    public void end() {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw failed(file, e);
        }
    }

    private static RingKvException failed(Path file, IOException cause) {
        return new RingKvException(ErrorCode.DATA_DIRECTORY_UNREADABLE, "The file " + file + " cannot be used", cause);
    }
}
