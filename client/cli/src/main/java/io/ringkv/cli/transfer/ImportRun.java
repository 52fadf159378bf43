package io.ringkv.cli.transfer;

import io.ringkv.cli.output.ProgressLine;
import io.ringkv.client.Bytes;
import io.ringkv.client.PutResult;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongSupplier;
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
    private final TransferFormat format;
    private final ProgressFile progress;
    private final ProgressLine bar;
    private final LongSupplier nanos;

    private final AcknowledgedPrefix acknowledged = new AcknowledgedPrefix();
    private final Set<Bytes> keysInFlight = new HashSet<>();
    private long bytesInFlight;
    private @Nullable Throwable failure;

    ImportRun(
            RingKvClient client,
            WriteOptions writeOptions,
            int parallelism,
            TransferFormat format,
            ProgressFile progress,
            ProgressLine bar,
            LongSupplier nanos) {
        this.client = client;
        this.writeOptions = writeOptions;
        this.parallelism = parallelism;
        this.format = format;
        this.progress = progress;
        this.bar = bar;
        this.nanos = nanos;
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
     * Imports all lines.
     *
     * @throws RingKvException if the progress file does not fit; then nothing was written
     */
    Summary run(LineReader lines) throws InterruptedException {
        long skipped;
        try {
            Optional<ImportProgress> before = progress.load();
            skipped = before.isPresent() ? skip(lines, before.get()) : 0;
            sendAll(lines, skipped);
        } finally {
            awaitInFlight();
            bar.end();
        }
        if (failed()) {
            save();
        }
        synchronized (this) {
            return new Summary(acknowledged.length(), skipped, acknowledged.beyond(), acknowledged.digest(), failure);
        }
    }

    /** Records of an earlier run count as acknowledged, once their digest shows that they are the same. */
    private long skip(LineReader lines, ImportProgress before) {
        long number = 0;
        while (number < before.records()) {
            if (!next(lines)) {
                throw otherInput(before, number);
            }
            if (lines.length() > 0) {
                TransferRecord record = parse(lines);
                synchronized (this) {
                    acknowledged.acknowledge(number, record);
                }
                number++;
                bar.update(number, lines.bytesRead(), nanos.getAsLong());
            }
        }
        synchronized (this) {
            if (!acknowledged.digest().equals(before.digest())) {
                throw otherInput(before, number);
            }
        }
        return number;
    }

    private static RingKvException otherInput(ImportProgress before, long read) {
        return RingKvException.builder(ErrorCode.INPUT_MALFORMED)
                .sentence("The progress file belongs to a different input: it covers " + before.records()
                        + " records, and the first " + read + " of this input do not match")
                .advice("Use the same input, or delete the progress file to import from the beginning")
                .build();
    }

    private void sendAll(LineReader lines, long skipped) throws InterruptedException {
        long number = skipped;
        try {
            while (!failed() && next(lines)) {
                if (lines.length() > 0) {
                    send(number, lines.lineNumber(), parse(lines));
                    number++;
                    bar.update(number, lines.bytesRead(), nanos.getAsLong());
                    if (progress.due()) {
                        save();
                    }
                }
            }
        } catch (RingKvException e) {
            fail(e);
        }
    }

    private static boolean next(LineReader lines) {
        try {
            return lines.next();
        } catch (IOException e) {
            throw new RingKvException(
                    ErrorCode.INPUT_MALFORMED, "The input cannot be read after line " + lines.lineNumber(), e);
        }
    }

    private TransferRecord parse(LineReader lines) {
        try {
            return format.parse(lines.line(), lines.length());
        } catch (RingKvException e) {
            throw ofLine(lines.lineNumber(), e);
        }
    }

    /** The same failure, with the line that it is about. */
    private static RingKvException ofLine(long lineNumber, RingKvException failure) {
        return RingKvException.builder(failure.code())
                .sentence("Line " + lineNumber + " of the input failed")
                .reason(String.valueOf(failure.getMessage()))
                .advice("")
                .build();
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
            answer = client.put(record.key(), record.value(), writeOptions);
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
            Throwable cause =
                    thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
            fail(cause instanceof RingKvException known ? ofLine(lineNumber, known) : cause);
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
