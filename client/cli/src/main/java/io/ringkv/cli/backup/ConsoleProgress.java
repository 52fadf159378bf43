package io.ringkv.cli.backup;

import io.ringkv.cli.output.ProgressLine;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Progress;
import io.ringkv.rpc.ShardStatus;
import java.util.function.Consumer;

/** Shows the progress of one step after another. Thread-safe. */
public final class ConsoleProgress implements Progress, AutoCloseable {
    private final boolean terminal;
    private final Consumer<String> print;
    private ProgressLine line;
    private long records;
    private long bytes;

    /** Creates one whose {@code print} must print text verbatim. */
    public ConsoleProgress(boolean terminal, Consumer<String> print) {
        this.terminal = terminal;
        this.print = print;
        this.line = new ProgressLine(terminal, print);
    }

    @Override
    public synchronized void begin(String verb, long totalBytes) {
        line.end();
        line = new ProgressLine(verb, totalBytes, terminal, System.nanoTime(), print);
        records = 0;
        bytes = 0;
    }

    @Override
    public synchronized void add(long moreRecords, long moreBytes) {
        records += moreRecords;
        bytes += moreBytes;
        line.update(records, bytes, System.nanoTime());
    }

    @Override
    public synchronized void note(String text) {
        line.end();
        print.accept(text + "\n");
    }

    /** A view that expects as many bytes as the cluster has, if the managers can tell. */
    Progress ofAllData(RingKvClient client) {
        return expecting(client.status()
                .thenApply(status -> status.getShardsList().stream()
                        .mapToLong(ShardStatus::getDataBytes)
                        .sum())
                .exceptionally(failure -> 0L)
                .join());
    }

    @Override
    public synchronized void close() {
        line.end();
    }
}
