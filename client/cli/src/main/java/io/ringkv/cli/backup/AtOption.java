package io.ringkv.cli.backup;

import io.ringkv.client.archive.PointChoice;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --at} of the commands that read an archive. */
public final class AtOption {
    @Option(
            names = "--at",
            paramLabel = "TIME",
            description =
                    "Take the archive's last point that is not after this time, such as 2026-03-01T14:30:00Z. Default: the newest.")
    private @Nullable String at;

    public boolean given() {
        return at != null;
    }

    public PointChoice cluster() {
        return keyspace("", null);
    }

    public PointChoice keyspace(String name, @Nullable Long revision) {
        if (revision != null && (at != null || revision < 1)) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "--revision must be 1 or more, and cannot be combined with --at");
        }
        return new PointChoice(at == null ? null : PointChoice.parseTime(at), name, revision == null ? 0 : revision);
    }
}
