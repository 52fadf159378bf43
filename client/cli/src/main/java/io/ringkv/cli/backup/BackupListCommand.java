package io.ringkv.cli.backup;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.RingKvTask;
import io.ringkv.cli.output.Table;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.text.DurationText;
import io.ringkv.support.archive.Archive;
import io.ringkv.support.archive.PointTime;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv backup list DIR}. */
@Command(
        name = "list",
        description = {
            "List the points of an archive, oldest first.",
            "Needs no cluster. It checks that the files of each point are present and not known to be damaged; ringkv backup verify reads them."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv backup list /backups/archive",
            "  ringkv backup list /backups/archive --max-age 5m"
        })
public final class BackupListCommand extends RingKvTask {
    @Parameters(index = "0", paramLabel = "DIR", description = "The archive that ringkv backup follow writes.")
    private Path directory = Path.of("");

    @Option(
            names = "--max-age",
            paramLabel = "TIME",
            description = "Exit with 8 unless the newest restorable point is this recent.")
    private @Nullable Duration maxAge;

    @Override
    protected int run(Console console) {
        Archive archive = Archive.open(directory);
        List<Archive.Listed> points = archive.list();
        List<PointTime> restorable = points.stream()
                .filter(point -> point.problem() == null)
                .map(point -> Objects.requireNonNull(point.times()))
                .toList();
        PointTime newest = restorable.isEmpty() ? null : restorable.get(restorable.size() - 1);
        switch (console.format()) {
            case JSON -> {
                Map<String, @Nullable Object> document = Console.document();
                document.put("cluster", archive.cluster().toString());
                document.put(
                        "points",
                        points.stream().map(BackupListCommand::describe).toList());
                console.document(document);
            }
            case JSONL -> points.forEach(point -> console.jsonLine(describe(point)));
            case RAW -> restorable.forEach(time -> console.line(time.label().toString()));
            case TABLE, SVG -> {
                Table table = new Table("POINT", "TIME", "STATE");
                points.forEach(point -> table.row(
                        Integer.toString(point.number()),
                        Objects.toString(point.time(), "-"),
                        point.problem() == null
                                ? "restorable"
                                : String.valueOf(point.problem().getMessage())));
                console.table(table);
            }
        }
        if (maxAge != null
                && (newest == null || !newest.isRecent(context().clock().instant(), maxAge))) {
            console.warn("No restorable point is from the last " + DurationText.format(maxAge)
                    + (newest == null
                            ? ""
                            : ". The newest is of " + newest.label() + ", and of " + newest.byCluster()
                                    + " by the cluster's clock")
                    + ". Check ringkv backup follow, and the clocks.");
            return ExitCode.UNHEALTHY.value();
        }
        return 0;
    }

    private static Map<String, @Nullable Object> describe(Archive.Listed point) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        object.put("point", point.number());
        object.put("time", point.time() == null ? null : point.time().toString());
        object.put(
                "clusterTime",
                point.times() == null ? null : point.times().byCluster().toString());
        object.put("restorable", point.problem() == null);
        object.put("problem", point.problem() == null ? null : point.problem().getMessage());
        return object;
    }
}
