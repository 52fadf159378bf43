package io.ringkv.cli.transfer;

import io.ringkv.cli.transfer.format.InputMessages;
import io.ringkv.cli.transfer.format.RecordSource;
import io.ringkv.cli.transfer.format.TransferRecord;
import io.ringkv.client.Bytes;
import io.ringkv.client.PutResult;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One import: reads records, keeps a bounded number of puts in flight, and knows at every moment which records are
 * acknowledged.
 *
 * <p>Two puts of one key are never in flight at the same time, so the last record of a key wins as in the input. The
 * first failure ends the reading; puts in flight are awaited, so that what is reported as acknowledged is complete.
 *
 * <p>Threading: {@link #run} on one thread; acknowledgements arrive on the client's threads and are counted under this
 * object's lock.
 */
final class ImportRun {
    /** Limit on keys and values in flight. Well below the client's queue limit, so large records cannot fill it. */
    static final long MOST_BYTES_IN_FLIGHT = 16 << 20;

    /** Limit on acknowledged records that are kept in memory because an earlier put is still pending. */
    static final long MOST_BYTES_BEYOND = 64 << 20;

    private final RingKvClient client;
    private final WriteOptions writeOptions;
    private final int parallelism;
    private final ProgressFile progress;
    private final LongConsumer onRecord;

    private final AcknowledgedPrefix acknowledged = new AcknowledgedPrefix();
    private final Set<Bytes> keysInFlight = new HashSet<>();
    private long bytesInFlight;
    private @Nullable Throwable failure;

    // Used only by the thread that reads.
    private long recordsRead;
    private @Nullable ImportProgress resuming;

    /** Ends the reading after a put has failed. */
    private static final class Stopped extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    /** {@code onRecord} is told the number of records read so far. */
    ImportRun(
            RingKvClient client,
            WriteOptions writeOptions,
            int parallelism,
            ProgressFile progress,
            LongConsumer onRecord) {
        this.client = client;
        this.writeOptions = writeOptions;
        this.parallelism = parallelism;
        this.progress = progress;
        this.onRecord = onRecord;
    }

    /**
     * Result of an import.
     *
     * @param records acknowledged from the beginning of the input, without a gap
     * @param skipped of these, acknowledged by an earlier run already
     * @param beyond acknowledged after the first gap; 0 when complete
     * @param digest of the records from the beginning
     * @param failure why the import ended early; null when it is complete
     */
    record Summary(
            long records,
            long skipped,
            int beyond,
            String digest,
            @Nullable Throwable failure) {}

    /**
     * Imports all records.
     *
     * @throws RingKvException if the progress file does not fit; then nothing was written
     */
    Summary run(RecordSource source) throws InterruptedException {
        resuming = progress.load().orElse(null);
        long skipped = resuming == null ? 0 : resuming.records();
        try {
            source.read(this::accept);
            if (resuming != null) {
                throw progress.ofOtherInput(skipped, recordsRead);
            }
        } catch (RingKvException e) {
            if (resuming != null) {
                throw e;
            }
            fail(e);
        } catch (Stopped e) {
            // The failure of the put is in the summary.
        } finally {
            awaitInFlight();
        }
        if (failed()) {
            save();
        }
        synchronized (this) {
            return new Summary(acknowledged.length(), skipped, acknowledged.beyond(), acknowledged.digest(), failure);
        }
    }

    private void accept(long line, TransferRecord record) throws InterruptedException {
        long number = recordsRead++;
        if (resuming != null) {
            skip(number, record, resuming);
        } else {
            send(number, line, record);
            if (failed()) {
                throw new Stopped();
            }
            if (progress.due()) {
                save();
            }
        }
        onRecord.accept(recordsRead);
    }

    /** Records of an earlier run count as acknowledged, once their digest shows that they are the same. */
    private synchronized void skip(long number, TransferRecord record, ImportProgress before) {
        acknowledged.acknowledge(number, record);
        if (number + 1 >= before.records()) {
            if (!acknowledged.digest().equals(before.digest())) {
                throw progress.ofOtherInput(before.records(), number + 1);
            }
            resuming = null;
        }
    }

    private void send(long number, long lineNumber, TransferRecord record) throws InterruptedException {
        synchronized (this) {
            while (!hasRoomFor(record)) {
                wait();
            }
            if (failure != null) {
                return;
            }
            keysInFlight.add(record.key());
            bytesInFlight += record.size();
        }
        CompletableFuture<PutResult> answer;
        try {
            answer = client.put(
                    record.key(),
                    record.value(),
                    new WriteOptions(writeOptions.timeout(), Optional.empty(), record.expiry()));
        } catch (RuntimeException refused) {
            answer = CompletableFuture.failedFuture(refused);
        }
        CompletableFuture<PutResult> unused =
                answer.whenComplete((result, thrown) -> completed(number, lineNumber, record, thrown));
    }

    /** With nothing in flight there is room for any record. */
    private boolean hasRoomFor(TransferRecord record) {
        return keysInFlight.isEmpty()
                || (keysInFlight.size() < parallelism
                        && acknowledged.beyondBytes() <= MOST_BYTES_BEYOND
                        && bytesInFlight + record.size() <= MOST_BYTES_IN_FLIGHT
                        && !keysInFlight.contains(record.key()));
    }

    private synchronized void completed(
            long number, long lineNumber, TransferRecord record, @Nullable Throwable thrown) {
        keysInFlight.remove(record.key());
        bytesInFlight -= record.size();
        if (thrown == null) {
            acknowledged.acknowledge(number, record);
        } else {
            Throwable cause = Futures.cause(thrown);
            fail(cause instanceof RingKvException known ? InputMessages.ofLine(lineNumber, known) : cause);
        }
        notifyAll();
    }

    /** Keeps the first failure, unless a later one has an unknown outcome: "not applied" would then be wrong. */
    private synchronized void fail(Throwable thrown) {
        if (failure == null || (outcomeUnknown(thrown) && !outcomeUnknown(failure))) {
            failure = thrown;
        }
    }

    private static boolean outcomeUnknown(Throwable thrown) {
        return thrown instanceof RingKvException known && known.family() == ErrorFamily.OUTCOME_UNKNOWN;
    }

    private synchronized boolean failed() {
        return failure != null;
    }

    private synchronized void awaitInFlight() throws InterruptedException {
        while (!keysInFlight.isEmpty()) {
            wait();
        }
    }

    private void save() {
        long records;
        String digest;
        synchronized (this) {
            records = acknowledged.length();
            digest = acknowledged.digest();
        }
        progress.save(records, digest);
    }
}
