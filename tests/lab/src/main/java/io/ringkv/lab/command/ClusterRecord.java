package io.ringkv.lab.command;

import io.ringkv.cli.CliContext;
import io.ringkv.cli.Main;
import io.ringkv.client.RingKvClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;

/**
 * What the directory of a run keeps of a running cluster of {@code scripts/cluster}, which goes on after the run: its settings, and what
 * its members logged meanwhile. Used by one thread.
 */
final class ClusterRecord {
    private static final String SETTINGS = "cluster.env";
    private static final String LOG = "log";
    /** Of each log the end counts. */
    private static final long MOST_BYTES = 64L << 20;

    private final Path cluster;
    private final Map<Path, Long> begins = new HashMap<>();

    private ClusterRecord(Path cluster) {
        this.cluster = cluster;
    }

    /** From now on what is logged counts. */
    static ClusterRecord begin(Path cluster) throws IOException {
        ClusterRecord record = new ClusterRecord(cluster);
        record.forEachLog((member, log) -> record.begins.put(log, Files.size(log)));
        return record;
    }

    /** Puts it into a directory, which is made. */
    void keep(Path logs) throws IOException {
        Files.createDirectories(logs);
        Files.copy(cluster.resolve(SETTINGS), logs.resolve(SETTINGS), StandardCopyOption.REPLACE_EXISTING);
        forEachLog((member, log) -> {
            long end = Files.size(log);
            long begin = begins.getOrDefault(log, 0L);
            // Shorter than before: it was begun anew.
            long from = Math.max(begin <= end ? begin : 0, end - MOST_BYTES);
            copy(log, from, end - from, logs.resolve(member + ".log"));
        });
    }

    private interface LogVisitor {
        void visit(String member, Path log) throws IOException;
    }

    private void forEachLog(LogVisitor visitor) throws IOException {
        try (DirectoryStream<Path> members = Files.newDirectoryStream(cluster)) {
            for (Path member : members) {
                Path log = member.resolve(LOG);
                if (Files.isRegularFile(log)) {
                    visitor.visit(String.valueOf(member.getFileName()), log);
                }
            }
        }
    }

    private static void copy(Path log, long from, long length, Path to) throws IOException {
        try (FileChannel in = FileChannel.open(log, StandardOpenOption.READ);
                FileChannel out = FileChannel.open(
                        to,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE)) {
            long done = 0;
            while (done < length) {
                long step = in.transferTo(from + done, length - done, out);
                if (step <= 0) {
                    return;
                }
                done += step;
            }
        }
    }

    /** Asks a cluster what it is: versions, disks, clocks and whatever is wrong with it, as {@code ringkv doctor} says it. */
    static void examine(String endpoints, Path file) throws IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            CliContext context = new CliContext(
                    InputStream.nullInputStream(),
                    out,
                    OutputStream.nullOutputStream(),
                    Map.of(),
                    false,
                    false,
                    RingKvClient::connect,
                    false);
            int unused = Main.commandLine(context).execute("doctor", "-o", "json", "--endpoints", endpoints);
        }
    }
}
