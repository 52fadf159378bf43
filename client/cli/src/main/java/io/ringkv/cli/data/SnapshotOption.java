package io.ringkv.cli.data;

import static io.ringkv.cli.command.RingKvTask.refuseIf;

import com.google.common.collect.Streams;
import io.ringkv.client.Consistency;
import io.ringkv.client.KeyValue;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Snapshot;
import io.ringkv.client.backup.Cut;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.time.Duration;
import java.util.Iterator;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/** The option {@code --snapshot} of the commands that read a range. */
public final class SnapshotOption {
    /** Leaves time for a cut. */
    public static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Option(
            names = "--snapshot",
            description =
                    "Read the keys as they all were at one instant. For changing keys on more than 64 shards, this needs an admin and pauses all writes briefly.")
    private boolean snapshot;

    /** A range that is ready to be scanned or counted. */
    public static final class Reader implements AutoCloseable {
        private final Supplier<Iterator<KeyValue>> scan;
        private final LongSupplier count;
        private final Runnable release;

        public Reader(Supplier<Iterator<KeyValue>> scan, LongSupplier count, Runnable release) {
            this.scan = scan;
            this.count = count;
            this.release = release;
        }

        public Supplier<Iterator<KeyValue>> scan() {
            return scan;
        }

        public LongSupplier count() {
            return count;
        }

        @Override
        public void close() {
            release.run();
        }
    }

    public boolean given() {
        return snapshot;
    }

    /** Opens the range, in a snapshot if the option is given. */
    public Reader open(RingKvClient client, ScanRequest range) {
        if (!snapshot || (range.hasSwappedBounds() && !range.reverse())) {
            Scan scan = client.blocking().scan(range);
            return new Reader(
                    () -> scan,
                    () -> range.hasSwappedBounds() ? 0 : client.blocking().count(range),
                    scan::close);
        }
        refuseIf(
                range.consistency() != Consistency.LINEARIZABLE, "--snapshot is linearizable; leave out --consistency");
        try {
            Snapshot opened = client.blocking().snapshot(range.coveringPrefixes(), range.timeout());
            return new Reader(() -> opened.scan(range), () -> opened.count(range), opened::close);
        } catch (RingKvException e) {
            if (e.code() != ErrorCode.OPERATION_UNSUPPORTED) {
                throw e;
            }
            Cut cut = Cut.take(Shards.of(client), range.timeout());
            return new Reader(
                    () -> cut.scan(range),
                    () -> Streams.stream(cut.scan(range.withKeysOnly(true))).count(),
                    cut::close);
        }
    }
}
