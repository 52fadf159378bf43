package io.ringkv.cli.backup;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import com.google.common.collect.PeekingIterator;
import com.google.protobuf.ByteString;
import io.ringkv.client.Bytes;
import io.ringkv.client.CompareAndSetResult;
import io.ringkv.client.Expectation;
import io.ringkv.client.Expiry;
import io.ringkv.client.LeaseId;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Changes;
import io.ringkv.client.backup.ClientShards;
import io.ringkv.client.backup.Cut;
import io.ringkv.client.backup.DataFile;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.operation.KeyReturn;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.Effect;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnOp;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Makes the native keys of a prefix in a running cluster equal to those of a backup, with ordinary writes. It is not
 * atomic, and safe to repeat.
 *
 * <p>Invariant: it changes no key that another lease holds, or that was written after it was compared. At one instant
 * after its writes, each key of the prefix equalled the backup, or is reported as skipped or expired.
 */
public final class PrefixRestore {
    private static final int WINDOW_BYTES = 4 << 20;

    /** A small write counts as this much, which bounds the number of unanswered ones. */
    private static final int MIN_WRITE_BYTES = 16 << 10;

    /** Each takes a descriptor, and memory for a chunk. */
    static final int OPEN_FILES_MAX = 32;

    /**
     * A TTL that is a hundredth shorter than the saved one, but at most this much, counts as equal. A second run then
     * rewrites nothing.
     */
    private static final long TTL_TOLERANCE_MILLIS_MAX = 60_000;

    private static final int KNOWN_LEASES_MAX = 10_000;

    /** What happens to a key. */
    public enum Outcome {
        CREATED,
        REPLACED,
        DELETED,
        UNCHANGED,
        SKIPPED,
        /** Its deadline has passed, so it would be absent by now anyway. */
        EXPIRED
    }

    /** What happens to a key. The reason is empty unless it is skipped. */
    public record Decision(Outcome outcome, String reason) {
        static Decision of(Outcome outcome) {
            return new Decision(outcome, "");
        }

        static Decision skip(String reason) {
            return new Decision(Outcome.SKIPPED, reason);
        }

        boolean needsWrite() {
            return outcome == Outcome.CREATED || outcome == Outcome.REPLACED || outcome == Outcome.DELETED;
        }
    }

    /**
     * The clocks by which the expiry of a key is compared.
     *
     * @param savedShardMillis the time of the key's shard in the backup; 0 if it is unknown
     * @param shardMillis its time now
     * @param elapsedMillis for how long a restored TTL may have been running
     */
    record Times(long savedShardMillis, long shardMillis, long wallMillis, long elapsedMillis) {}

    private record Sent(Bytes key, Outcome outcome, CompletableFuture<Boolean> applied, int bytes) {}

    private final RingKvClient client;
    private final Duration timeout;
    private final boolean writes;
    private final BiConsumer<Bytes, Decision> report;
    private final Deque<Sent> unanswered = new ArrayDeque<>();
    private final Map<ByteString, Boolean> leaseLives = new HashMap<>();
    private int bytes;
    private boolean mayHaveWritten;

    /**
     * Unless it {@code writes}, it only reports what would happen. A key that changes after it was restored is reported
     * twice.
     */
    public PrefixRestore(RingKvClient client, Duration timeout, boolean writes, BiConsumer<Bytes, Decision> report) {
        this.client = client;
        this.timeout = ClientShards.capped(timeout);
        this.writes = writes;
        this.report = report;
    }

    public void run(Backup backup, ByteString prefix, Progress progress) {
        long totalBytes = backup.manifest().shards().stream()
                .mapToLong(Manifest.Shard::dataBytes)
                .sum();
        long startNanos = System.nanoTime();
        progress.begin(writes ? "Restoring" : "Comparing", totalBytes);
        boolean[] hasSurplusKeys = {false};
        compareAll(backup, prefix, progress, null, (key, decision) -> {
            if (writes && decision.outcome == Outcome.DELETED) {
                hasSurplusKeys[0] = true;
            } else {
                restore(key, decision);
            }
        });
        drainTo(0);
        // A full disk refuses puts but not deletions, so keys are deleted only once all others are back.
        if (hasSurplusKeys[0]) {
            progress.begin("Deleting", totalBytes);
            compareAll(backup, prefix, progress, null, (key, decision) -> {
                if (decision.outcome == Outcome.DELETED) {
                    restore(key, decision);
                }
            });
            drainTo(0);
        }
        if (writes) {
            progress.begin("Verifying", totalBytes);
            leaseLives.clear();
            LongSupplier elapsedMillis = () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
            compareAll(backup, prefix, progress, elapsedMillis, (key, decision) -> {
                if (decision.needsWrite() || decision.outcome == Outcome.SKIPPED) {
                    report.accept(
                            key.bytes(),
                            decision.needsWrite() ? Decision.skip("it was changed during the restore") : decision);
                }
            });
        }
    }

    /**
     * After {@link #run} has failed: waits for the writes under way, and returns false if certainly no key was changed.
     */
    public boolean mayHaveWritten() {
        while (!unanswered.isEmpty()) {
            try {
                drainTo(0);
            } catch (RingKvException ignored) {
                // The first failure is the one that the caller reports.
            }
        }
        return mayHaveWritten;
    }

    private record Key(@Nullable Entry present, @Nullable Entry saved) {
        Entry either() {
            return saved != null ? saved : Objects.requireNonNull(present);
        }

        Bytes bytes() {
            return Bytes.wrap(either().getKey().toByteArray());
        }
    }

    /** @param elapsedAtCut null unless this is the verification, which must see one instant */
    private void compareAll(
            Backup backup,
            ByteString prefix,
            Progress progress,
            @Nullable LongSupplier elapsedAtCut,
            BiConsumer<Key, Decision> decisions) {
        try (PresentKeys keys = new PresentKeys(Shards.of(client), timeout, elapsedAtCut != null)) {
            long elapsedMillis = elapsedAtCut == null ? 0 : elapsedAtCut.getAsLong();
            pair(backup, keys, prefix, progress, (present, saved) -> {
                Cut cut = keys.cut();
                Key key = new Key(present, saved);
                Token token = KeyHash.token(key.either().getKey().toByteArray());
                Times times = new Times(
                        holder(backup.manifest().shards(), Manifest.Shard::range, token)
                                .shardTimeMillis(),
                        holder(cut.points(), Shards.Point::range, token).shardTimeMillis(),
                        cut.wallTimeMillis(),
                        elapsedMillis);
                decisions.accept(key, compare(present, saved, times, this::lives));
            });
        }
    }

    private static <T> T holder(List<T> shards, Function<T, TokenRange> range, Token token) {
        return shards.stream()
                .filter(shard -> range.apply(shard).contains(token))
                .findFirst()
                .orElseThrow();
    }

    private static LeaseId leaseOf(ByteString id) {
        return LeaseId.parse(HexFormat.of().formatHex(id.toByteArray()));
    }

    private boolean lives(ByteString lease) {
        if (leaseLives.size() == KNOWN_LEASES_MAX) {
            leaseLives.clear();
        }
        return leaseLives.computeIfAbsent(
                lease, id -> Waits.result(client.leases().find(leaseOf(id))).isPresent());
    }

    /** Passes on what the cluster and the backup have for each key, in key order within each group of files. */
    static void pair(
            Backup backup,
            PresentKeys keys,
            ByteString prefix,
            Progress progress,
            BiConsumer<@Nullable Entry, @Nullable Entry> pairs) {
        for (List<Manifest.Shard> files :
                Lists.partition(backup.manifest().shards(), Math.max(1, OPEN_FILES_MAX / (backup.chainLength() + 1)))) {
            PeekingIterator<Entry> present = Iterators.peekingIterator(
                    keys.scan(files.stream().map(Manifest.Shard::range).toList(), prefix));
            backup.readWithLeased(files, saved -> {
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

    /** Decides by the rule of {@link KeyReturn}. The saved entry has the TTL that it had left. */
    static Decision compare(
            @Nullable Entry present, @Nullable Entry saved, Times times, Predicate<ByteString> leaseLives) {
        // The key of a lease that has ended is still there for a moment.
        if (present != null
                && saved != null
                && isAsSaved(present, saved, times)
                && (saved.getLease().isEmpty() || leaseLives.test(saved.getLease()))) {
            return Decision.of(Outcome.UNCHANGED);
        } else if (present != null
                && !present.getLease().isEmpty()
                && (saved == null || !present.getLease().equals(saved.getLease()))) {
            return Decision.skip("it now has the lease " + leaseOf(present.getLease()));
        } else if (saved == null) {
            return Decision.of(Outcome.DELETED);
        }
        return switch (KeyReturn.of(saved, 0, times.wallMillis).verdict()) {
            case EXPIRED ->
                present == null ? Decision.of(Outcome.EXPIRED) : Decision.skip("it has outlived its saved deadline");
            case LOCK -> Decision.skip("it was the key of a lock, which only its holder can take again");
            case RETURNS -> {
                if (!saved.getLease().isEmpty() && !leaseLives.test(saved.getLease())) {
                    yield Decision.skip("its lease " + leaseOf(saved.getLease()) + " has ended");
                }
                boolean hasRunOut =
                        ExpiryTime.isShardTime(saved.getExpiresAt()) && saved.getExpiresAt() <= times.elapsedMillis;
                yield Decision.of(present != null ? Outcome.REPLACED : hasRunOut ? Outcome.EXPIRED : Outcome.CREATED);
            }
        };
    }

    private static boolean isAsSaved(Entry present, Entry saved, Times times) {
        if (!present.getValue().equals(saved.getValue()) || !present.getLease().equals(saved.getLease())) {
            return false;
        }
        long ttlMillis = saved.getExpiresAt();
        long deadline = present.getExpiresAt();
        if (!ExpiryTime.isShardTime(ttlMillis) || deadline == 0) {
            return deadline == ttlMillis;
        }
        // With the setting ttl-clock wall, a restored TTL becomes a wall-clock deadline.
        long shorterMillis = ttlMillis - (deadline - ExpiryTime.now(deadline, times.shardMillis, times.wallMillis));
        return deadline == times.savedShardMillis + ttlMillis
                || (shorterMillis >= 0
                        && shorterMillis <= times.elapsedMillis + Math.min(ttlMillis / 100, TTL_TOLERANCE_MILLIS_MAX));
    }

    /** A write that is refused goes unreported, because the second comparison finds the key if it still differs. */
    private void restore(Key key, Decision decision) {
        if (!writes || !decision.needsWrite()) {
            if (!writes || decision.outcome != Outcome.SKIPPED) {
                report.accept(key.bytes(), decision);
            }
            return;
        }
        int size = Math.max(MIN_WRITE_BYTES, key.either().getSerializedSize());
        drainTo(WINDOW_BYTES - size);
        unanswered.add(new Sent(key.bytes(), decision.outcome, write(key.bytes(), key.present, key.saved), size));
        bytes += size;
    }

    /** Completes with false if the key is no longer as it was compared. */
    private CompletableFuture<Boolean> write(Bytes key, @Nullable Entry present, @Nullable Entry saved) {
        Expectation seen = present == null ? Expectation.absent() : Expectation.revision(present.getModRevision());
        if (saved == null) {
            return client.compareAndDelete(key, seen, WriteOptions.defaults().withTimeout(timeout))
                    .thenApply(CompareAndSetResult::applied);
        }
        Bytes value = Bytes.wrap(saved.getValue().toByteArray());
        Optional<Expiry> expiry = KeyReturn.of(saved, 0, 0).expiry();
        if (present != null || saved.getLease().isEmpty()) {
            return client.compareAndSet(key, seen, value, new WriteOptions(timeout, Optional.empty(), expiry))
                    .thenApply(CompareAndSetResult::applied);
        }
        // The client would mark a key that it creates with a lease and a condition as a lock.
        TxnOp.Builder create = TxnOp.newBuilder()
                .addChecks(TxnCheck.newBuilder().setKey(saved.getKey()).setModRevision(0));
        create.addWritesBuilder()
                .setLease(saved.getLease())
                .getItemBuilder()
                .getPutBuilder()
                .setKey(saved.getKey())
                .setValue(saved.getValue());
        return ShardCalls.of(client)
                .call(
                        OperationType.OPERATION_TYPE_TXN,
                        create.build(),
                        OperationRequest.Target.key(KeyHash.token(key.toByteArray())),
                        timeout)
                .thenApply(reply -> reply.getCode() == 0);
    }

    private void drainTo(int mostBytes) {
        while (bytes > mostBytes) {
            Sent oldest = unanswered.removeFirst();
            bytes -= oldest.bytes;
            try {
                if (Waits.result(oldest.applied)) {
                    mayHaveWritten = true;
                    report.accept(oldest.key, Decision.of(oldest.outcome));
                }
            } catch (RingKvException e) {
                mayHaveWritten |= e.code().effect() != Effect.NOT_APPLIED;
                if (e.code() != ErrorCode.LEASE_ENDED) {
                    throw e;
                }
            }
        }
    }

    /**
     * Reads the keys with which a {@link PrefixRestore} compares its backup. The values that a restore replaces may
     * exceed what the shards keep for a cut, so a scan can continue at a later one. Not thread-safe.
     *
     * <p>Invariant: a scan passes each key at most once and in order, as it was at one of the cuts.
     */
    static final class PresentKeys implements AutoCloseable {
        private final Shards shards;
        private final Duration timeout;
        private final boolean needsOneCut;
        private Cut cut;

        /** @param needsOneCut whether to fail with HISTORY_GONE rather than take a later cut */
        PresentKeys(Shards shards, Duration timeout, boolean needsOneCut) {
            this.shards = shards;
            this.timeout = timeout;
            this.needsOneCut = needsOneCut;
            this.cut = Cut.take(shards, timeout);
        }

        /** The cut that is being read. */
        Cut cut() {
            return cut;
        }

        Iterator<Entry> scan(List<TokenRange> ranges, ByteString prefix) {
            return new AbstractIterator<>() {
                private final ScanOp.Builder bounds = ScanOp.newBuilder().setPrefix(prefix);
                private @Nullable Iterator<Entry> rest;

                @Override
                protected @Nullable Entry computeNext() {
                    try {
                        return advance();
                    } catch (RingKvException e) {
                        if (needsOneCut || e.code() != ErrorCode.HISTORY_GONE) {
                            throw e;
                        }
                        cut.close();
                        cut = Cut.take(shards, timeout);
                        rest = null;
                        return advance();
                    }
                }

                private @Nullable Entry advance() {
                    if (rest == null) {
                        rest = cut.scan(ranges, bounds);
                    }
                    if (!rest.hasNext()) {
                        return endOfData();
                    }
                    Entry entry = rest.next();
                    bounds.setStart(entry.getKey().concat(KeyspaceMessages.ZERO));
                    return entry;
                }
            };
        }

        @Override
        public void close() {
            cut.close();
        }
    }
}
