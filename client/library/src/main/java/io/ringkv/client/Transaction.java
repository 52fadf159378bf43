package io.ringkv.client;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.collect.Sets;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.text.Counters;
import io.ringkv.common.wire.Span;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnWrite;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes on any shards that take effect together, at one instant, or not at all. Transactions are strictly
 * serializable together with plain linearizable operations.
 *
 * <p>A transaction is optimistic: it takes no locks before it commits, buffers its writes, and commits only if nothing
 * that it read has changed. Until then, its reads may be inconsistent with each other. Prefer
 * {@link RingKvClient#transact}, which retries after a conflict. A transaction that is never committed needs no
 * cleanup.
 *
 * <p>Thread-safe. It may have 20 000 reads and writes and 64 scans, on 64 shards, with 2 MiB of keys and written
 * values.
 */
public final class Transaction {
    /** The values of a scan stay on the heap until the transaction ends. */
    private static final long SCANNED_BYTES_MAX = 64 << 20;

    /**
     * @param revision the shard had reached at least this revision when the key was read
     * @param lacksValue whether the key exists and only its metadata was read
     */
    private record Read(Optional<KeyValue> entry, long revision, boolean lacksValue) {
        /** Keeps the first revisions, so that a change between the two reads is a conflict. */
        Read completedBy(Read later) {
            if (!lacksValue || later.lacksValue) {
                return this;
            }
            Bytes value = later.entry.map(KeyValue::value).orElse(Bytes.empty());
            return new Read(
                    entry.map(first -> new KeyValue(
                            first.key(), value, first.createRevision(), first.modRevision(), first.version())),
                    revision,
                    false);
        }

        long modRevision() {
            return entry.map(KeyValue::modRevision).orElse(0L);
        }
    }

    private final Calls calls;
    private final Duration timeout;
    private final Map<Bytes, Read> reads = new LinkedHashMap<>();
    private final Map<Bytes, TxnWrite> writes = new LinkedHashMap<>();
    private final Set<FencingToken> guards = new LinkedHashSet<>();
    private final Set<TransactionScan.Covered> scans = new LinkedHashSet<>();
    private final TransactionDeletion deletion;
    private final KeyClaim claim;
    private final boolean claimsHotKey;
    private @Nullable Bytes hotKey;
    private volatile long revision;
    private int replies;
    private final AtomicLong scannedBytes = new AtomicLong();
    private boolean ended;

    /** Whether a scan has contradicted an earlier read, so that the transaction cannot commit. */
    private volatile boolean isInconsistent;

    /** A transaction that its caller may abandon, and that therefore claims nothing. */
    Transaction(Calls calls, Duration timeout) {
        this(calls, timeout, new KeyClaim(calls, false), false);
    }

    /** @param claimsHotKey whether a first read of a key that is known to be contended waits for its turn */
    Transaction(Calls calls, Duration timeout, KeyClaim claim, boolean claimsHotKey) {
        this.claim = claim;
        this.claimsHotKey = claimsHotKey;
        this.calls = calls;
        this.deletion = new TransactionDeletion(calls);
        this.timeout = timeout;
    }

    /** Returns a blocking view of this transaction. */
    public BlockingTransaction blocking() {
        return new BlockingTransaction(this);
    }

    /** Reads a key, as changed by this transaction's own writes. Empty if it does not exist. */
    public CompletableFuture<Optional<Bytes>> get(Bytes key) {
        synchronized (this) {
            if (knows(key, true)) {
                return Calls.done(current(key, writes.get(key), true).map(KeyValue::value));
            }
        }
        return getAll(List.of(key)).thenApply(values -> Optional.ofNullable(values.get(key)));
    }

    /** See {@link #get(Bytes)}. */
    public CompletableFuture<Optional<Bytes>> get(String key) {
        return get(Bytes.ofText(key));
    }

    /** Reads several keys in one round trip. Those that do not exist are left out. */
    public CompletableFuture<Map<Bytes, Bytes>> getAll(Collection<Bytes> keys) {
        List<Bytes> wanted = List.copyOf(keys);
        Map<Bytes, TxnWrite> own = ownWrites(wanted);
        return fetch(wanted.stream().filter(key -> !own.containsKey(key)).toList())
                .thenApply(fetched -> {
                    Map<Bytes, Bytes> values = new LinkedHashMap<>();
                    for (Bytes key : wanted) {
                        current(key, own.get(key), true).ifPresent(entry -> values.put(key, entry.value()));
                    }
                    return Collections.unmodifiableMap(values);
                });
    }

    /**
     * Reads a key with its revisions, as changed by this transaction's own writes. A key that it has written has the
     * revisions and the version 0.
     *
     * @param withValue false if the value is not needed, and may be left out
     */
    public CompletableFuture<Optional<KeyValue>> getEntry(Bytes key, boolean withValue) {
        return readThen(key, withValue, Function.identity());
    }

    /**
     * Adds to a counter, as changed by this transaction's own writes, and returns the sum. The key keeps its TTL or
     * lease. Fails with NOT_A_COUNTER or COUNTER_OVERFLOW, and then writes nothing.
     */
    public CompletableFuture<Long> increment(Bytes key, long delta) {
        return readThen(key, true, entry -> {
            Bytes text = entry.map(KeyValue::value).orElse(Bytes.utf8("0"));
            Long counter = Counters.parse(text.array(), 0, text.size());
            if (counter == null) {
                throw failure(ErrorCode.NOT_A_COUNTER, key, "does not hold a counter");
            }
            if (Counters.overflows(counter, delta)) {
                throw failure(ErrorCode.COUNTER_OVERFLOW, key, "would leave the range of 64 bits");
            }
            putKeepingExpiry(key, Bytes.utf8(Long.toString(counter + delta)));
            return counter + delta;
        });
    }

    /**
     * Checks a key, as changed by this transaction's own writes. Fails with VALUE_MISMATCH, REVISION_MISMATCH or
     * KEY_EXISTS. Like any read, the answer still holds if the transaction commits.
     */
    public CompletableFuture<Void> check(Bytes key, Expectation expectation) {
        return getEntry(key, expectation instanceof Expectation.HasValue).thenAccept(entry -> {
            switch (expectation) {
                case Expectation.HasValue(Bytes value) -> {
                    if (!entry.map(KeyValue::value).equals(Optional.of(value))) {
                        throw failure(ErrorCode.VALUE_MISMATCH, key, "does not have the expected value");
                    }
                }
                case Expectation.HasRevision(long modRevision) -> {
                    if (entry.map(KeyValue::modRevision).orElse(0L) != modRevision) {
                        throw failure(ErrorCode.REVISION_MISMATCH, key, "does not have the expected revision");
                    }
                }
                case Expectation.IsAbsent _ -> {
                    if (entry.isPresent()) {
                        throw failure(ErrorCode.KEY_EXISTS, key, "exists");
                    }
                }
            }
        });
    }

    private static RingKvException failure(ErrorCode code, Bytes key, String problem) {
        return new RingKvException(code, "The key " + key + " " + problem);
    }

    /**
     * Reads a key unless this transaction has written it. No other write of the transaction falls between the read and
     * the step.
     */
    private <T> CompletableFuture<T> readThen(Bytes key, boolean withValue, Function<Optional<KeyValue>, T> step) {
        return (knows(key, withValue) ? Calls.done(true) : fetch(List.of(key), !withValue, Long.MAX_VALUE))
                .thenApply(fetched -> {
                    synchronized (this) {
                        return step.apply(current(key, writes.get(key), withValue));
                    }
                });
    }

    /** Whether a read of the key needs no request. */
    private synchronized boolean knows(Bytes key, boolean withValue) {
        checkRoom(0);
        Read read = reads.get(key);
        return (read != null && !(withValue && read.lacksValue)) || writes.containsKey(key);
    }

    private Optional<KeyValue> current(Bytes key, @Nullable TxnWrite own, boolean withValue) {
        return own == null
                ? entryOf(key)
                : Optional.of(own.getItem())
                        .filter(BatchItem::hasPut)
                        .map(item -> new KeyValue(
                                key,
                                withValue ? Bytes.wrap(item.getPut().getValue().toByteArray()) : Bytes.empty(),
                                0,
                                0,
                                0));
    }

    /** Reads a key with its revisions as it is stored, without this transaction's own writes. */
    public CompletableFuture<Optional<KeyValue>> getStored(Bytes key) {
        return fetch(List.of(key)).thenApply(fetched -> entryOf(key));
    }

    /**
     * Reads several keys as they are stored, in one round trip. Those that do not exist are left out.
     *
     * @param valueBytesMax the read fails with FRAME_TOO_LARGE as soon as the values that it has fetched exceed this
     */
    public CompletableFuture<Map<Bytes, KeyValue>> getStored(Collection<Bytes> keys, long valueBytesMax) {
        List<Bytes> wanted = List.copyOf(keys);
        return fetch(wanted, false, valueBytesMax).thenApply(fetched -> entriesOf(wanted));
    }

    /** Like {@link #getStored(Collection, long)}, but fetches no values. */
    public CompletableFuture<Map<Bytes, KeyValue>> getMetadata(Collection<Bytes> keys) {
        List<Bytes> wanted = List.copyOf(keys);
        return fetch(wanted, true, Long.MAX_VALUE).thenApply(fetched -> entriesOf(wanted));
    }

    /**
     * Reads a range, as changed by this transaction's own writes. The transaction commits only if the scan would still
     * return the same, so no key can appear in the range unnoticed. With a limit, only the range up to the last
     * returned key counts.
     *
     * <p>Each key is one of the transaction's reads, and a range without a hash tag involves all shards. Fails with
     * TXN_TOO_LARGE beyond those limits or 64 MiB of values in all its scans. The consistency, page size and timeout of
     * the request are not used.
     */
    public CompletableFuture<List<KeyValue>> scan(ScanRequest request) {
        return scan(request, SCANNED_BYTES_MAX);
    }

    /** Like {@link #scan(ScanRequest)}, with another limit on the values that all scans have fetched. */
    public CompletableFuture<List<KeyValue>> scan(ScanRequest request, long valueBytesMax) {
        Span span = request.checkedSpan();
        Map<Bytes, Optional<KeyValue>> own = new HashMap<>();
        synchronized (this) {
            checkRoom(0);
            writes.forEach((key, write) -> {
                if (span.contains(Operations.view(key))) {
                    own.put(key, current(key, write, !request.keysOnly()));
                }
            });
        }
        return span.isEmpty()
                ? Calls.done(List.of())
                : new TransactionScan(request, own, scannedBytes, valueBytesMax)
                        .run(calls, claim.id(), timeout)
                        .thenApply(result -> scanned(result, request.keysOnly()));
    }

    private synchronized List<KeyValue> scanned(TransactionScan.Result scan, boolean keysOnly) {
        Map<Bytes, Read> found = new LinkedHashMap<>();
        scan.stored().forEach(entry -> found.put(entry.key(), new Read(Optional.of(entry), 0, keysOnly)));
        checkRoom(Sets.difference(found.keySet(), reads.keySet()).size());
        LimitChecks.checkSpans(scans.size() + (scans.contains(scan.covered()) ? 0 : 1));
        reads.forEach((key, earlier) -> {
            Read now = found.get(key);
            if (scan.covered().span().contains(Operations.view(key))
                    && earlier.modRevision() != (now == null ? 0 : now.modRevision())) {
                isInconsistent = true;
            }
        });
        found.forEach((key, read) -> reads.merge(key, read, Read::completedBy));
        scans.add(scan.covered());
        replies += scan.replies();
        return scan.entries();
    }

    /**
     * Deletes the keys that {@link #scan} returns, and completes with their number. Each is a read and a write, so a
     * transaction can delete at most 10 000. Beyond that the call fails with TXN_TOO_LARGE, and deletes none.
     */
    public CompletableFuture<Long> deleteAll(ScanRequest keys) {
        return scan(keys.withKeysOnly(true)).thenApply(entries -> {
            synchronized (this) {
                checkRoom((int) entries.stream()
                        .filter(entry -> !writes.containsKey(entry.key()))
                        .count());
                int range = deletion.add(keys, entries.size());
                entries.forEach(entry -> write(
                        entry.key(),
                        deleteWrite(entry.key()).setDeletionRange(range).build()));
            }
            return (long) entries.size();
        });
    }

    /**
     * The id under which the shards will record what {@link #deleteAll} has deleted; empty if that is no bulk deletion.
     */
    public synchronized Optional<String> deletionId() {
        return deletion.id();
    }

    /** After the commit: asks the shards whether what {@link #deleteAll} has deleted can be undone. */
    public synchronized CompletableFuture<UndoOffer> undoOffer() {
        return deletion.offer(timeout);
    }

    /** Deletes the keys with a prefix that is not empty. See {@link #deleteAll}. */
    public CompletableFuture<Long> deletePrefix(Bytes prefix) {
        LimitChecks.checkKeyLength(prefix.size());
        return deleteAll(ScanRequest.prefix(prefix));
    }

    /** See {@link #deletePrefix(Bytes)}. */
    public CompletableFuture<Long> deletePrefix(String prefix) {
        return deletePrefix(Bytes.ofText(prefix));
    }

    /** Reads when a key expires as it is stored; empty if it does not exist. */
    public CompletableFuture<Optional<KeyExpiry>> expiry(Bytes key) {
        // Every change of the expiry changes the key's revision, which is read first and checked last.
        return getMetadata(List.of(key))
                .thenCompose(read -> new Leases(calls, timeout).expiryOf(key, timeout))
                .whenComplete((expiry, failure) -> countReply());
    }

    /** Sets the value of a key, and keeps the TTL or lease that it has, as changed by this transaction's own writes. */
    public synchronized Transaction putKeepingExpiry(Bytes key, Bytes value) {
        TxnWrite.Builder put = Operations.putWrite(key, value);
        TxnWrite earlier = writes.get(key);
        return write(
                key,
                (earlier == null
                                ? put.setKeepExpiry(true)
                                : earlier.toBuilder().clearDeletionRange().setItem(put.getItem()))
                        .build());
    }

    /** Sets the value of a key, and removes its TTL or lease. */
    public Transaction put(Bytes key, Bytes value) {
        return write(key, Operations.putWrite(key, value).build());
    }

    /** Sets the value of a key that expires. */
    public Transaction put(Bytes key, Bytes value, Expiry expiry) {
        return write(key, Operations.expiring(Operations.putWrite(key, value), expiry));
    }

    /** See {@link #put(Bytes, Bytes)}. */
    public Transaction put(String key, String value) {
        return put(Bytes.ofText(key), Bytes.ofText(value));
    }

    /** Removes a key, if it exists. */
    public Transaction delete(Bytes key) {
        LimitChecks.checkKeyLength(key.size());
        return write(key, deleteWrite(key).build());
    }

    private static TxnWrite.Builder deleteWrite(Bytes key) {
        DeleteOp.Builder delete = DeleteOp.newBuilder().setKey(Operations.view(key));
        return TxnWrite.newBuilder().setItem(BatchItem.newBuilder().setDelete(delete));
    }

    /** See {@link #delete(Bytes)}. */
    public Transaction delete(String key) {
        return delete(Bytes.ofText(key));
    }

    /** Commits only if the token still holds its lock; otherwise the commit fails with LOCK_LOST. */
    public synchronized Transaction guard(FencingToken token) {
        checkRoom(1);
        guards.add(token);
        return this;
    }

    /**
     * Commits, and ends the transaction. Fails with TXN_CONFLICT if a key that it read has changed, or another
     * transaction is committing one of its keys. After any failure outside the families OUTCOME_UNKNOWN and INTERNAL,
     * nothing was written.
     */
    public CompletableFuture<Void> commit() {
        return attempt(false).thenAccept(outcome -> {
            RingKvException failure = outcome.failure();
            if (failure != null) {
                throw failure;
            }
        });
    }

    /**
     * After the commit, the revision of its writes; 0 if it changed nothing. If they are on several shards, it is that
     * of the lowest.
     */
    public long revision() {
        return revision;
    }

    /** @param mayLog as for {@link #validate} */
    CompletableFuture<Commit.Outcome> attempt(boolean mayLog) {
        List<TxnCheck> checks = new ArrayList<>();
        List<TxnWrite> buffered;
        synchronized (this) {
            checkRoom(0);
            ended = true;
            // Guards come first, so that a lost lock is not reported as a conflict.
            guards.forEach(token -> checks.add(check(token)));
            checks.addAll(readChecks());
            buffered = writes.entrySet().stream()
                    .map(write -> withCondition(write.getKey(), write.getValue()))
                    .toList();
        }
        if (!isReadOnly() && !isInconsistent) {
            return send(checks, coveredSpans(), buffered).thenApply(outcome -> {
                revision = outcome.revision();
                return outcome;
            });
        }
        return validate(mayLog)
                .thenApply(valid -> new Commit.Outcome(
                        new ShardId(1),
                        0,
                        valid
                                ? null
                                : new RingKvException(
                                        ErrorCode.TXN_CONFLICT, "A key changed while the transaction was reading"),
                        0));
    }

    /**
     * A shard marks a key as a lock if it is created with a lease on the condition that it is absent. Reading it as
     * absent is that condition.
     */
    private TxnWrite withCondition(Bytes key, TxnWrite write) {
        return write.hasLease() && reads.containsKey(key) && entryOf(key).isEmpty()
                ? write.toBuilder()
                        .setItem(Operations.create(
                                write.getItem().getPut().getKey(),
                                write.getItem().getPut().getValue()))
                        .build()
                : write;
    }

    /**
     * A backup's hold is no conflict for a caller who commits by hand. So that commit waits for its turn, and is sent
     * once more.
     */
    private CompletableFuture<Commit.Outcome> send(
            List<TxnCheck> checks, List<TransactionScan.Covered> covered, List<TxnWrite> buffered) {
        BulkDelete deleted = buffered.isEmpty() ? null : deletionMessage();
        return Commit.run(calls, checks, covered, buffered, deleted, timeout, claim)
                .thenCompose(outcome -> {
                    if (!outcome.isHeld() || claim.id() != 0) {
                        return Calls.done(outcome);
                    }
                    KeyClaim turn = new KeyClaim(calls, true);
                    return turn.acquire(keys(), spans(false), KeyClaim.HOLD_MILLIS, timeout)
                            .thenCompose(
                                    claimed -> Commit.run(calls, checks, covered, buffered, deleted, timeout, turn))
                            .whenComplete((again, failure) -> turn.release());
                });
    }

    private synchronized @Nullable BulkDelete deletionMessage() {
        return scans.isEmpty()
                ? null
                : deletion.toMessage(writes.entrySet().stream()
                        .filter(write -> reads.containsKey(write.getKey())
                                && entryOf(write.getKey()).isPresent())
                        .map(Map.Entry::getValue));
    }

    private synchronized List<TxnCheck> readChecks() {
        return reads.entrySet().stream()
                .map(read -> check(read.getKey())
                        .setModRevision(read.getValue().modRevision())
                        .build())
                .toList();
    }

    /**
     * Whether all reads held at one instant.
     *
     * @param mayLog whether to check them by a commit if a second round of reads cannot confirm them. It cannot confirm
     *     an absent key while its shard deletes others
     */
    CompletableFuture<Boolean> validate(boolean mayLog) {
        if (isInconsistent) {
            return Calls.done(false);
        }
        List<TransactionScan.Covered> covered = coveredSpans();
        return readAgain()
                .thenCompose(valid -> valid || (!mayLog && covered.isEmpty())
                        ? Calls.done(valid)
                        : send(readChecks(), covered, List.of()).handle((outcome, unknown) -> {
                            RingKvException failure = unknown == null ? outcome.failure() : Calls.reasonOf(unknown);
                            if (failure != null
                                    && !covered.isEmpty()
                                    && failure.code() != ErrorCode.TXN_CONFLICT
                                    && !Calls.isTransient(failure)) {
                                throw failure;
                            }
                            return failure == null;
                        }));
    }

    private synchronized List<TransactionScan.Covered> coveredSpans() {
        return List.copyOf(scans);
    }

    /** Returns what its scans have read, or else their whole bounds, which also include the keys beyond a limit. */
    synchronized Set<Span> spans(boolean whole) {
        return scans.stream()
                .map(scan -> whole ? scan.requested() : scan.span())
                .collect(Collectors.toSet());
    }

    /** Whether all reads held between the last of them and this second round of reads. */
    private CompletableFuture<Boolean> readAgain() {
        Map<Bytes, Read> first;
        synchronized (this) {
            // A second scan could not tell that a key has come and gone.
            if (replies <= 1 || !scans.isEmpty()) {
                return Calls.done(replies <= 1);
            }
            first = Map.copyOf(reads);
        }
        AtomicBoolean valid = new AtomicBoolean(true);
        return multiGet(List.copyOf(first.keySet()), true, (keys, found, reply) -> {
                    for (Bytes key : keys) {
                        Read before = Objects.requireNonNull(first.get(key));
                        KeyValue now = found.get(key);
                        // An absent key may have been created and deleted in between, unless nothing was deleted.
                        if (now == null
                                ? before.entry.isPresent() || reply.getNumber() > before.revision
                                : now.modRevision() != before.modRevision()) {
                            valid.set(false);
                        }
                    }
                })
                .thenApply(result -> valid.get());
    }

    private synchronized boolean isReadOnly() {
        return writes.isEmpty() && guards.isEmpty();
    }

    /** Returns all keys that it has used, with true for those that it has written. */
    synchronized Map<Bytes, Boolean> keys() {
        Map<Bytes, Boolean> keys = new HashMap<>();
        guards.forEach(token -> keys.put(token.lock(), false));
        reads.keySet().forEach(key -> keys.put(key, false));
        writes.keySet().forEach(key -> keys.put(key, true));
        return keys;
    }

    synchronized long writtenBytes() {
        return TxnMessages.bytesOf(List.of(), List.copyOf(writes.values()));
    }

    /** Tells later transactions whether claiming a key with the first read is worthwhile. */
    synchronized void noteContention(boolean conflicted) {
        if (hotKey == null && !conflicted) {
            return;
        }
        List<Bytes> modified =
                reads.keySet().stream().filter(writes::containsKey).toList();
        if (hotKey != null && !modified.equals(List.of(hotKey))) {
            calls.core().hotKeys().remove(hotKey);
        } else if (conflicted && modified.size() == 1) {
            calls.core().hotKeys().add(modified.get(0), calls.nanos());
        }
    }

    private synchronized CompletableFuture<Boolean> claimIfHot(List<Bytes> keys) {
        Bytes key = keys.get(0);
        if (!claimsHotKey
                || claim.isRequested()
                || replies > 0
                || keys.size() > 1
                || !calls.core().hotKeys().contains(key, calls.nanos())) {
            return Calls.done(false);
        }
        hotKey = key;
        return claim.acquire(Map.of(key, true), List.of(), KeyClaim.HOLD_MILLIS, timeout);
    }

    private CompletableFuture<?> fetch(List<Bytes> keys) {
        return fetch(keys, false, Long.MAX_VALUE);
    }

    private CompletableFuture<?> fetch(List<Bytes> keys, boolean revisionsOnly, long valueBytesMax) {
        List<Bytes> missing;
        synchronized (this) {
            missing = keys.stream()
                    .filter(key -> !reads.containsKey(key) || (!revisionsOnly && reads.get(key).lacksValue))
                    .distinct()
                    .toList();
            checkRoom((int)
                    missing.stream().filter(key -> !reads.containsKey(key)).count());
        }
        if (missing.isEmpty()) {
            return Calls.done(true);
        }
        CompletableFuture<Boolean> claimed = claimIfHot(missing);
        return multiGet(missing, revisionsOnly, (part, found, reply) -> {
                    if (found.values().stream()
                                    .mapToLong(entry -> entry.value().size())
                                    .sum()
                            > valueBytesMax) {
                        throw new RingKvException(
                                ErrorCode.FRAME_TOO_LARGE,
                                "The values that are read exceed " + valueBytesMax + " bytes");
                    }
                    fetched(part, found, reply, revisionsOnly);
                })
                .thenCompose(read -> claimed);
    }

    private CompletableFuture<MultiGetResult> multiGet(
            List<Bytes> keys, boolean revisionsOnly, MultiGet.Listener listener) {
        ReadOptions options = ReadOptions.defaults().withTimeout(timeout).withMetadataOnly(revisionsOnly);
        return new MultiGet(calls.core(), keys, options, listener)
                .after(claim.id())
                .start();
    }

    private synchronized void fetched(
            List<Bytes> keys, Map<Bytes, KeyValue> found, Reply reply, boolean revisionsOnly) {
        countReply();
        for (Bytes key : keys) {
            Optional<KeyValue> entry = Optional.ofNullable(found.get(key));
            reads.merge(
                    key,
                    new Read(entry, reply.getRevisionSeen(), revisionsOnly && entry.isPresent()),
                    Read::completedBy);
        }
    }

    private synchronized void countReply() {
        replies++;
    }

    private Map<Bytes, KeyValue> entriesOf(List<Bytes> keys) {
        Map<Bytes, KeyValue> entries = new LinkedHashMap<>();
        keys.forEach(key -> entryOf(key).ifPresent(entry -> entries.put(key, entry)));
        return Collections.unmodifiableMap(entries);
    }

    private synchronized Optional<KeyValue> entryOf(Bytes key) {
        return Objects.requireNonNull(reads.get(key)).entry;
    }

    private synchronized Map<Bytes, TxnWrite> ownWrites(List<Bytes> keys) {
        Map<Bytes, TxnWrite> own = new HashMap<>();
        keys.forEach(key -> own.compute(key, (same, none) -> writes.get(key)));
        return own;
    }

    private synchronized Transaction write(Bytes key, TxnWrite write) {
        checkRoom(writes.containsKey(key) ? 0 : 1);
        writes.put(key, write);
        return this;
    }

    private void checkRoom(int more) {
        checkState(!ended, "The transaction has ended. Begin a new one.");
        LimitChecks.checkTransaction(reads.size() + writes.size() + guards.size() + more, 0, 0);
    }

    static TxnCheck check(FencingToken token) {
        return check(token.lock()).setCreateRevision(token.value()).build();
    }

    private static TxnCheck.Builder check(Bytes key) {
        return TxnCheck.newBuilder().setKey(Operations.view(key));
    }
}
