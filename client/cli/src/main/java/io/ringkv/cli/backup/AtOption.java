package io.ringkv.cli.backup;

import static io.ringkv.cli.command.RingKvTask.refuseIf;

import io.ringkv.support.archive.PointChoice;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --at} of the commands that read an archive. */
public final class AtOption {
    @Option(
            names = "--at",
            paramLabel = "TIME",
            description =
                    "Take the archive's last point that is not after this time, such as 2026-03-01T14:30:00Z or '10m ago'. Default: the newest.")
    private @Nullable String at;

    public boolean given() {
        return at != null;
    }

    public PointChoice cluster(InstantSource clock) {
        return keyspace("", null, clock);
    }

    public PointChoice keyspace(String name, @Nullable Long revision, InstantSource clock) {
        refuseIf(revision != null && revision < 1, "--revision must be 1 or more");
        return new PointChoice(
                at == null ? null : PointChoice.parseTime(at, clock), name, revision == null ? 0 : revision);
    }
}
