package io.ringkv.client;

import io.ringkv.client.wiring.CallbackThreads;
import io.ringkv.common.error.ErrorCode;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A blocking view of a {@link Transaction}, whose methods of the same names have the details. */
public final class BlockingTransaction {
    private final Transaction transaction;

    BlockingTransaction(Transaction transaction) {
        this.transaction = transaction;
    }

    /** Reads a key, as changed by this transaction's own writes. Empty if it does not exist. */
    public Optional<Bytes> get(Bytes key) {
        return BlockingRingKvClient.await(mayBlock().get(key), ErrorCode.UNAVAILABLE);
    }

    /** See {@link #get(Bytes)}. */
    public Optional<Bytes> get(String key) {
        return get(Bytes.ofText(key));
    }

    /** Reads several keys in one round trip. Those that do not exist are left out. */
    public Map<Bytes, Bytes> getAll(Collection<Bytes> keys) {
        return BlockingRingKvClient.await(mayBlock().getAll(keys), ErrorCode.UNAVAILABLE);
    }

    /** Reads a key with its revisions as it is stored, without this transaction's own writes. */
    public Optional<KeyValue> getStored(Bytes key) {
        return BlockingRingKvClient.await(mayBlock().getStored(key), ErrorCode.UNAVAILABLE);
    }

    /** Reads a key with its revisions, as changed by this transaction's own writes. */
    public Optional<KeyValue> getEntry(Bytes key, boolean withValue) {
        return BlockingRingKvClient.await(mayBlock().getEntry(key, withValue), ErrorCode.UNAVAILABLE);
    }

    /**
     * Reads a range, as changed by this transaction's own writes. No key can appear in it unnoticed before the commit.
     */
    public List<KeyValue> scan(ScanRequest request) {
        return BlockingRingKvClient.await(mayBlock().scan(request), ErrorCode.UNAVAILABLE);
    }

    /** Deletes the keys that {@link #scan} returns, and returns their number. */
    public long deleteAll(ScanRequest keys) {
        return BlockingRingKvClient.await(mayBlock().deleteAll(keys), ErrorCode.UNAVAILABLE);
    }

    /** Deletes the keys with a prefix that is not empty, and returns their number. */
    public long deletePrefix(Bytes prefix) {
        return BlockingRingKvClient.await(mayBlock().deletePrefix(prefix), ErrorCode.UNAVAILABLE);
    }

    /** See {@link #deletePrefix(Bytes)}. */
    public long deletePrefix(String prefix) {
        return deletePrefix(Bytes.ofText(prefix));
    }

    /** Adds to a counter, and returns the sum. The key keeps its TTL or lease. */
    public long increment(Bytes key, long delta) {
        return BlockingRingKvClient.await(mayBlock().increment(key, delta), ErrorCode.UNAVAILABLE);
    }

    /** Throws VALUE_MISMATCH, REVISION_MISMATCH or KEY_EXISTS unless the key is as expected. */
    public void check(Bytes key, Expectation expectation) {
        BlockingRingKvClient.await(mayBlock().check(key, expectation), ErrorCode.UNAVAILABLE);
    }

    /** Sets the value of a key, and keeps its TTL or lease. */
    public void putKeepingExpiry(Bytes key, Bytes value) {
        transaction.putKeepingExpiry(key, value);
    }

    /** Sets the value of a key, and removes its TTL or lease. */
    public void put(Bytes key, Bytes value) {
        transaction.put(key, value);
    }

    /** Sets the value of a key that expires. */
    public void put(Bytes key, Bytes value, Expiry expiry) {
        transaction.put(key, value, expiry);
    }

    /** See {@link #put(Bytes, Bytes)}. */
    public void put(String key, String value) {
        transaction.put(key, value);
    }

    /** Removes a key, if it exists. */
    public void delete(Bytes key) {
        transaction.delete(key);
    }

    /** See {@link #delete(Bytes)}. */
    public void delete(String key) {
        transaction.delete(key);
    }

    /** Commits only if the token still holds its lock; otherwise the commit fails with LOCK_LOST. */
    public void guard(FencingToken token) {
        transaction.guard(token);
    }

    /** Commits a transaction from {@link BlockingRingKvClient#begin}, or throws. */
    public void commit() {
        BlockingRingKvClient.await(mayBlock().commit(), ErrorCode.OUTCOME_UNKNOWN);
    }

    private Transaction mayBlock() {
        CallbackThreads.checkMayBlock();
        return transaction;
    }

    /** After the commit: see {@link Transaction#undoOffer}. */
    public UndoOffer undoOffer() {
        return BlockingRingKvClient.await(mayBlock().undoOffer(), ErrorCode.UNAVAILABLE);
    }
}
