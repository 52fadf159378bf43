package io.ringkv.gateway.kv;

import io.ringkv.auth.rules.Requirement;
import io.ringkv.auth.rules.Rights;
import io.ringkv.client.Bytes;
import io.ringkv.client.Expectation;
import io.ringkv.client.Expiry;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.KeyValue;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Transaction;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.Reservation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A {@link Transaction} whose keys have been read in advance, so that its steps need not wait. */
public final class TransactionView {
    /** The most bytes of values that a transaction reads, and that it returns. */
    private static final int READ_BYTES_MAX = 8 << 20;

    /** Steps run on the event loop, and each may copy a whole value. */
    private static final long HANDLED_BYTES_MAX = 256 << 20;

    /** Charged for the objects of a scanned key. */
    private static final int ENTRY_BYTES = 128;

    private static final KeyExpiry NEVER = new KeyExpiry(Optional.empty(), Optional.empty(), Optional.empty());

    /** What the client buffers for a scan, with values and without. */
    static final int SCAN_BYTES = 8 << 20;

    static final int KEY_SCAN_BYTES = 2 << 20;

    private final Transaction transaction;
    private final Reservation memory;
    private final Map<Bytes, KeyExpiry> expiries;
    private final Set<Bytes> written;
    private final Set<Bytes> readValues = new HashSet<>();
    private final Map<Bytes, Integer> writtenSizes = new HashMap<>();
    private long readBytes;
    private long handledBytes;
    private long writtenBytes;
    private long returnedBytes;

    /**
     * Checked here only for a caller in another's transaction, because the shard would audit a refusal under the
     * other's address.
     */
    private Rights rights = Rights.UNCHECKED;

    private boolean needsOwnTransaction;

    TransactionView(Transaction transaction, Reservation memory) {
        this(transaction, memory, new HashMap<>(), new HashSet<>());
    }

    private TransactionView(
            Transaction transaction, Reservation memory, Map<Bytes, KeyExpiry> expiries, Set<Bytes> written) {
        this.transaction = transaction;
        this.memory = memory;
        this.expiries = expiries;
        this.written = written;
    }

    /** A view of the same transaction for a further caller, who has limits and memory of its own. */
    TransactionView next(Reservation own, Rights checked) {
        TransactionView next = new TransactionView(transaction, own, expiries, written);
        next.rights = checked;
        return next;
    }

    /** Throws if the caller's connection is closed. Any thread may call it. */
    public void requireCaller() {
        if (memory.isAbandoned()) {
            throw Failures.clientLeft();
        }
    }

    /** Throws if the shards may refuse what this view has done, even if a script has caught the error of a read. */
    void requireShareable() {
        if (needsOwnTransaction) {
            throw notShareable();
        }
    }

    private boolean allows(Set<Bytes> keys, boolean isWrite) {
        return rights.meets(Requirement.ADMIN)
                || keys.stream()
                        .map(Bytes::toByteArray)
                        .allMatch(key ->
                                isWrite ? rights.mayWrite(key, 0, key.length) : rights.mayRead(key, 0, key.length));
    }

    private RingKvException notShareable() {
        needsOwnTransaction = true;
        return rights.denied("a right", "another caller's transaction");
    }

    /** The keys that any view of the transaction has put, incremented or deleted. */
    Set<Bytes> written() {
        return written;
    }

    /** Reads what is still missing of the values, the metadata and the expiries of these keys. */
    CompletableFuture<Void> read(Set<Bytes> valuesOf, Set<Bytes> metadataOf, Set<Bytes> expiriesOf) {
        if (!allows(valuesOf, false) || !allows(metadataOf, false) || !allows(expiriesOf, false)) {
            return CompletableFuture.failedFuture(notShareable());
        }
        List<Bytes> values = valuesOf.stream().filter(readValues::add).toList();
        List<Bytes> metadata =
                metadataOf.stream().filter(key -> !readValues.contains(key)).toList();
        CompletableFuture<Void> counted = transaction
                .getStored(values, READ_BYTES_MAX)
                .thenAccept(found -> {
                    found.values().forEach(entry -> readBytes += entry.value().size());
                    reserve(0);
                });
        return CompletableFuture.allOf(counted, transaction.getMetadata(metadata))
                .thenCompose(read -> CompletableFuture.allOf(expiriesOf.stream()
                        .filter(key -> !expiries.containsKey(key) && exists(key))
                        .map(this::readExpiry)
                        .toArray(CompletableFuture<?>[]::new)));
    }

    private CompletableFuture<Void> readExpiry(Bytes key) {
        return transaction.expiry(key).thenAccept(expiry -> expiries.put(key, expiry.orElse(NEVER)));
    }

    /** The result of a call that has found its key already read. */
    private static <T> T now(CompletableFuture<T> call) {
        try {
            return call.join();
        } catch (CompletionException e) {
            throw Failures.of(e);
        }
    }

    /** Needs METADATA. */
    public boolean exists(Bytes key) {
        return now(transaction.getEntry(key, false)).isPresent();
    }

    /** The key with its revisions; empty if it is absent or this transaction has written it. Needs METADATA. */
    public Optional<KeyValue> stored(Bytes key) {
        return now(transaction.getEntry(key, false)).filter(entry -> entry.version() != 0);
    }

    /** Returns the value for a reply, and reserves memory for it. Needs VALUE. */
    public Optional<Bytes> get(Bytes key) {
        Optional<Bytes> value = peek(key);
        reserve(value.map(Bytes::size).orElse(0));
        return value;
    }

    /** Returns a value that does not go into the reply. Needs VALUE. */
    public Optional<Bytes> peek(Bytes key) {
        Optional<Bytes> value = now(transaction.get(key));
        handledBytes += value.map(Bytes::size).orElse(0);
        if (handledBytes > HANDLED_BYTES_MAX) {
            throw new RingKvException(
                    ErrorCode.TXN_TOO_LARGE,
                    "The commands work on more than " + HANDLED_BYTES_MAX + " bytes of values together");
        }
        return value;
    }

    /** Scans, and reserves memory for the entries. Needs nothing read in advance. */
    public CompletableFuture<List<KeyValue>> scan(ScanRequest request) {
        return scanning(request, () -> transaction.scan(request, READ_BYTES_MAX))
                .thenApply(entries -> {
                    int bytes = entries.stream()
                            .mapToInt(entry -> ENTRY_BYTES
                                    + entry.key().size()
                                    + entry.value().size())
                            .sum();
                    readBytes += bytes;
                    reserve(bytes);
                    return entries;
                });
    }

    /** See {@link Transaction#deleteAll}. Needs nothing read in advance. */
    public CompletableFuture<Long> deleteAll(ScanRequest request) {
        return scanning(request.withKeysOnly(true), () -> transaction.deleteAll(request))
                .thenApply(keys -> {
                    readBytes += keys * ENTRY_BYTES;
                    reserve(0);
                    return keys;
                });
    }

    private <T> CompletableFuture<T> scanning(ScanRequest request, Supplier<CompletableFuture<T>> scan) {
        if (!rights.meets(Requirement.ADMIN)) {
            return CompletableFuture.failedFuture(notShareable());
        }
        reserveFor(request, bytes -> memory.need(bytes + readBytes + writtenBytes));
        return scan.get();
    }

    private void noteWrite(Bytes key) {
        written.add(key);
        needsOwnTransaction |= !allows(Set.of(key), true);
    }

    /** Reserves memory for so many more bytes of the reply. */
    public void reserve(int replyBytes) {
        returnedBytes += replyBytes;
        long bytes = Math.max(readBytes, returnedBytes);
        if (bytes > READ_BYTES_MAX) {
            throw new RingKvException(
                    ErrorCode.FRAME_TOO_LARGE, "The values that are read exceed " + READ_BYTES_MAX + " bytes");
        }
        memory.need(bytes + writtenBytes);
    }

    /** A short command can write a long value, so the size is checked before the commit. */
    private void countWrite(Bytes key, int valueBytes) {
        noteWrite(key);
        int size = key.size() + valueBytes;
        writtenBytes += size - Objects.requireNonNullElse(writtenSizes.put(key, size), 0);
        LimitChecks.checkTransaction(0, 0, writtenBytes);
        reserve(0);
    }

    /**
     * When the key expires. A deadline or lease that this transaction has set comes without the remaining time. Needs
     * EXPIRY.
     */
    public KeyExpiry expiry(Bytes key) {
        return expiries.getOrDefault(key, NEVER);
    }

    /** Sets the value and the expiry. */
    public void put(Bytes key, Bytes value, @Nullable Expiry expiry) {
        if (expiry == null) {
            transaction.put(key, value);
        } else {
            transaction.put(key, value, expiry);
        }
        countWrite(key, value.size());
        expiries.put(
                key,
                new KeyExpiry(
                        Optional.ofNullable(expiry instanceof Expiry.Ttl ttl ? ttl.ttl() : null),
                        Optional.ofNullable(expiry instanceof Expiry.Leased leased ? leased.lease() : null),
                        Optional.ofNullable(expiry instanceof Expiry.At at ? at.deadline() : null)));
    }

    /** Sets only the value. */
    public void putKeepingExpiry(Bytes key, Bytes value) {
        transaction.putKeepingExpiry(key, value);
        countWrite(key, value.size());
    }

    /** Sets only the expiry. Needs VALUE. */
    public void expire(Bytes key, @Nullable Expiry expiry) {
        peek(key).ifPresent(value -> put(key, value, expiry));
    }

    /** Removes the key. */
    public void delete(Bytes key) {
        transaction.delete(key);
        countWrite(key, 0);
        expiries.put(key, NEVER);
    }

    /** See {@link Transaction#increment}. Needs VALUE. */
    public long increment(Bytes key, long delta) {
        long sum = now(transaction.increment(key, delta));
        noteWrite(key);
        return sum;
    }

    /** See {@link Transaction#check}. Needs VALUE for a condition on the value, and otherwise METADATA. */
    public void check(Bytes key, Expectation expectation) {
        now(transaction.check(key, expectation));
    }

    /** Reserves what the client buffers for a scan. */
    public static void reserveFor(ScanRequest request, Reservation memory) {
        memory.need(request.keysOnly() ? KEY_SCAN_BYTES : SCAN_BYTES);
    }
}
