package io.ringkv.client.backup;

import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import com.google.common.collect.PeekingIterator;
import com.google.protobuf.ByteString;
import io.ringkv.client.Bytes;
import io.ringkv.client.CompareAndSetResult;
import io.ringkv.client.Expectation;
import io.ringkv.client.Expiry;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.ScanOp;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes the native keys of a prefix in a running cluster equal to those of a backup, with ordinary writes. It is not atomic, and safe to repeat.
 *
 * <p>Invariant: it changes no key that has a lease, or that was written after it was compared.
 */
public final class PrefixRestore {
    private static final int WINDOW_BYTES = 4 << 20;

    /** A small write counts as this much, which bounds the number of unanswered ones. */
    private static final int MIN_WRITE_BYTES = 16 << 10;

    /** Each takes a descriptor, and memory for a chunk. */
    static final int OPEN_FILES_MAX = 32;

    /** What happens to a key. */
    public enum Outcome {
        CREATED,
        REPLACED,
        DELETED,
        UNCHANGED,
        SKIPPED
    }

    private record Sent(Bytes key, Outcome outcome, CompletableFuture<CompareAndSetResult> reply, int bytes) {}

    private final RingKvClient client;
    private final Duration timeout;
    private final boolean writes;
    private final BiConsumer<Bytes, Outcome> report;
    private final Deque<Sent> unanswered = new ArrayDeque<>();
    private int bytes;

    /** Unless it {@code writes}, it only reports what would happen. */
    public PrefixRestore(RingKvClient client, Duration timeout, boolean writes, BiConsumer<Bytes, Outcome> report) {
        this.client = client;
        this.timeout = ClientShards.capped(timeout);
        this.writes = writes;
        this.report = report;
    }

    public void run(Backup backup, ByteString prefix, Progress progress) {
        progress.begin(
                writes ? "Restoring" : "Comparing",
                backup.manifest().shards().stream()
                        .mapToLong(Manifest.Shard::dataBytes)
                        .sum());
        try (Cut cut = Cut.take(Shards.of(client), timeout)) {
            pair(backup, cut, prefix, progress, this::restore);
            drainTo(0);
        }
    }

    /** Passes on what the cluster and the backup have for each key, in key order within each group of files. */
    static void pair(
            Backup backup,
            Cut cut,
            ByteString prefix,
            Progress progress,
            BiConsumer<@Nullable Entry, @Nullable Entry> pairs) {
        for (List<Manifest.Shard> files :
                Lists.partition(backup.manifest().shards(), Math.max(1, OPEN_FILES_MAX / backup.chainLength()))) {
            PeekingIterator<Entry> present = Iterators.peekingIterator(cut.scan(
                    files.stream().map(Manifest.Shard::range).toList(),
                    ScanOp.newBuilder().setPrefix(prefix)));
            backup.read(files, saved -> {
                progress.add(1, DataFile.bytesOf(saved));
                if (saved.getKey().startsWith(prefix)) {
                    while (present.hasNext() && Changes.KEY_ORDER.compare(present.peek(), saved) < 0) {
                        pairs.accept(present.next(), null);
                    }
                    boolean isPresent = present.hasNext() && Changes.KEY_ORDER.compare(present.peek(), saved) == 0;
                    pairs.accept(isPresent ? present.next() : null, saved);
                }
            });
            present.forEachRemaining(entry -> pairs.accept(entry, null));
        }
    }

    private static boolean hasExpired(Entry saved, long nowMillis) {
        return ExpiryTime.isWallClock(saved.getExpiresAt()) && ExpiryTime.epochMillis(saved.getExpiresAt()) < nowMillis;
    }

    /** A TTL counts down, so any TTL matches a saved one. A deadline must be equal. A key that outlives its saved deadline was extended, and stays. */
    static Outcome compare(@Nullable Entry present, @Nullable Entry saved, long nowMillis) {
        if (saved != null && hasExpired(saved, nowMillis)) {
            return present == null ? Outcome.UNCHANGED : Outcome.SKIPPED;
        } else if (present == null) {
            return Outcome.CREATED;
        } else if (!present.getLease().isEmpty()) {
            return Outcome.SKIPPED;
        } else if (saved == null) {
            return Outcome.DELETED;
        }
        boolean expiresAlike = ExpiryTime.isShardTime(saved.getExpiresAt())
                ? present.getExpiresAt() != 0
                : present.getExpiresAt() == saved.getExpiresAt();
        return expiresAlike && present.getValue().equals(saved.getValue()) ? Outcome.UNCHANGED : Outcome.REPLACED;
    }

    private void restore(@Nullable Entry present, @Nullable Entry saved) {
        Entry either = saved != null ? saved : Objects.requireNonNull(present);
        Bytes key = Bytes.wrap(either.getKey().toByteArray());
        Outcome outcome = compare(present, saved, System.currentTimeMillis());
        if (!writes || outcome == Outcome.UNCHANGED || outcome == Outcome.SKIPPED) {
            report.accept(key, outcome);
            return;
        }
        int size = Math.max(MIN_WRITE_BYTES, either.getSerializedSize());
        drainTo(WINDOW_BYTES - size);
        Expectation seen = present == null ? Expectation.absent() : Expectation.revision(present.getModRevision());
        CompletableFuture<CompareAndSetResult> reply = saved == null
                ? client.compareAndDelete(key, seen, options(0))
                : client.compareAndSet(
                        key, seen, Bytes.wrap(saved.getValue().toByteArray()), options(saved.getExpiresAt()));
        unanswered.add(new Sent(key, outcome, reply, size));
        bytes += size;
    }

    private WriteOptions options(long expiresAt) {
        if (expiresAt == 0) {
            return new WriteOptions(timeout);
        }
        Expiry expiry = ExpiryTime.isWallClock(expiresAt)
                ? Expiry.at(Instant.ofEpochMilli(ExpiryTime.epochMillis(expiresAt)))
                : Expiry.after(Duration.ofMillis(expiresAt));
        return new WriteOptions(timeout, Optional.empty(), Optional.of(expiry));
    }

    private void drainTo(int mostBytes) {
        while (bytes > mostBytes) {
            Sent oldest = unanswered.removeFirst();
            report.accept(oldest.key, Waits.result(oldest.reply).applied() ? oldest.outcome : Outcome.SKIPPED);
            bytes -= oldest.bytes;
        }
    }
}
