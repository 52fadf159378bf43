package io.ringkv.member;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.raft.workaround.CommittedLogGuard;
import io.ringkv.rpc.DataLoss;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The losses of committed entries that this process has found and no operator has acknowledged. Each is a text file in
 * the directory {@code losses}. The name is the report and the text only explains it, so damage cannot hide a loss.
 *
 * <p>Thread-safe. {@link #list} never waits for the disk.
 */
public final class LossReports {
    /** Stands for the manager group in place of a shard number. */
    public static final int MANAGERS = 0;

    /** Bounds heartbeats and status replies. Further reports appear as these are acknowledged. */
    static final int LISTED_MAX = 100;

    private static final Logger LOG = LoggerFactory.getLogger(LossReports.class);
    private static final Pattern NAME = Pattern.compile("(?:managers|shard-(\\d{1,9}))-entry-\\d{1,19}");
    private static final int TEXT_BYTES_MAX = 1_024;

    private final Path directory;
    private final Map<String, DataLoss> reports = new ConcurrentSkipListMap<>();

    private LossReports(Path directory) {
        this.directory = directory;
    }

    /** Reads the reports in a data directory. */
    public static LossReports open(Path dataDirectory) throws IOException {
        LossReports opened = new LossReports(dataDirectory.resolve("losses"));
        if (Files.isDirectory(opened.directory)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(opened.directory)) {
                for (Path file : files) {
                    Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
                    if (name.matches()) {
                        int shard = name.group(1) == null ? MANAGERS : Integer.parseInt(name.group(1));
                        opened.add(name.group(), shard, textOf(file));
                    }
                }
            }
        }
        return opened;
    }

    private static String textOf(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            return new String(in.readNBytes(TEXT_BYTES_MAX), StandardCharsets.US_ASCII)
                    .strip()
                    .split("\n", 2)[0]
                    .replaceAll("[^ -~]", "?");
        } catch (IOException e) {
            return "the report losses/" + file.getFileName() + " cannot be read";
        }
    }

    private void add(String id, int shard, String description) {
        reports.put(
                id,
                DataLoss.newBuilder()
                        .setId(id)
                        .setShard(shard)
                        .setDescription(description)
                        .build());
    }

    /**
     * Records a loss durably. Call it before the log is quarantined, so that a crash in between cannot hide the loss.
     *
     * @param shard a shard number, or {@link #MANAGERS}
     * @param quarantined the name under which the log will be quarantined
     * @return the description of the loss
     */
    public String record(int shard, CommittedLogGuard.Conflict conflict, String quarantined) {
        return record(
                shard,
                conflict.committed(),
                "entries up to " + conflict.committed() + " were committed, but " + conflict.evidence()
                        + "; the log is kept in quarantine/" + quarantined,
                "");
    }

    /**
     * Records what a forced recovery has given up. The description names as much as fits, and the file has a line for
     * each item.
     *
     * @param index that of an entry that was committed
     */
    public synchronized void recordDamage(int shard, long index, List<String> items) {
        long free = index;
        // An earlier recovery of the shard may have left its report under this index.
        while (reports.containsKey(idOf(shard, free))) {
            free++;
        }
        String all = String.join("; ", items);
        String named = all.length() <= TEXT_BYTES_MAX / 2
                ? all
                : all.substring(0, TEXT_BYTES_MAX / 2) + "... (the file losses/" + idOf(shard, free) + " lists all "
                        + items.size() + " items)";
        record(shard, free, "a forced recovery gave up the damaged " + named, String.join("\n", items) + "\n");
    }

    private static String idOf(int shard, long index) {
        return (shard == MANAGERS ? "managers" : "shard-" + shard) + "-entry-" + index;
    }

    private synchronized String record(int shard, long index, String description, String details) {
        String id = idOf(shard, index);
        LOG.error("event=committed-entries-lost id={} how=\"{}\"", id, description);
        add(id, shard, description);
        try {
            DurableFiles.createDirectories(directory);
            DurableFiles.replace(
                    directory.resolve(id), (description + "\n" + details).getBytes(StandardCharsets.US_ASCII));
        } catch (IOException e) {
            // It is still reported until this process ends, and keeping the log matters more.
            LOG.error("event=loss-report-not-written id={}", id, e);
        }
        return description;
    }

    /** The first {@value #LISTED_MAX} reports, by id. */
    public List<DataLoss> list() {
        return reports.values().stream().limit(LISTED_MAX).toList();
    }

    /** Durably deletes the reports with these ids, and ignores other ids. The quarantined logs stay. */
    public synchronized void acknowledge(Collection<String> ids) throws IOException {
        for (String id : ids) {
            if (reports.containsKey(id)) {
                DurableFiles.delete(directory.resolve(id));
                reports.remove(id);
                LOG.warn("event=loss-acknowledged id={}", id);
            }
        }
    }
}
