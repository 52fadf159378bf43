package io.ringkv.cli.transfer;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.PrivateFiles;
import io.ringkv.common.id.ClusterId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The content of an import's progress file: how many records from the start of the input a cluster has acknowledged,
 * and their digest. A resumed import uses it to detect a different input or cluster.
 *
 * <p>Text of four lines: {@code ringkv-import 2}, the cluster, the count, the digest. Replaced as a whole.
 *
 * @param cluster which cluster has them
 * @param records acknowledged records from the beginning, without a gap
 * @param digest their {@link DataDigest}
 */
record ImportProgress(ClusterId cluster, long records, String digest) {
    private static final String HEADER = "ringkv-import 2";
    private static final int LINES = 4;

    /** Reads the file; empty if it does not exist. */
    static Optional<ImportProgress> load(Path file) {
        try {
            List<String> lines = Files.readAllLines(file, StandardCharsets.UTF_8);
            if (lines.size() == LINES && lines.get(0).equals(HEADER)) {
                return Optional.of(
                        new ImportProgress(ClusterId.parse(lines.get(1)), Long.parseLong(lines.get(2)), lines.get(3)));
            }
        } catch (NoSuchFileException firstRun) {
            return Optional.empty();
        } catch (IOException | IllegalArgumentException e) {
            throw unusable(file, e);
        }
        throw unusable(file, null);
    }

    /** Puts this into the file, durably. */
    void save(Path file) throws IOException {
        String text = HEADER + "\n" + cluster + "\n" + records + "\n" + digest + "\n";
        PrivateFiles.replace(file, text.getBytes(StandardCharsets.UTF_8));
    }

    private static RingKvException unusable(Path file, @Nullable Throwable cause) {
        RingKvException.Builder failure = RingKvException.builder(ErrorCode.INPUT_MALFORMED)
                .sentence("The progress file " + file + " is unreadable or damaged")
                .advice(
                        "Pass --restart to import from the beginning; records that were already imported are written again");
        if (cause != null) {
            failure.cause(cause);
        }
        return failure.build();
    }
}
