package io.ringkv.client;

import io.ringkv.common.limit.LimitChecks;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.BatchOp;
import io.ringkv.rpc.CompareAndSetOp;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.IncrementOp;
import io.ringkv.rpc.PutOp;
import java.util.ArrayList;
import java.util.List;

/**
 * A list of writes that are applied atomically. All keys must belong to one shard; a common hash tag, such as <code>
 * {user1}</code>, guarantees that. Each operation sees the effects of the ones before it. Immutable.
 */
public final class Batch {

    private final BatchOp operation;
    private final List<Bytes> keys;

    private Batch(BatchOp operation, List<Bytes> keys) {
        this.operation = operation;
        this.keys = List.copyOf(keys);
    }

    /** Returns a builder for a new batch. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns the keys of the operations, in order. */
    public List<Bytes> keys() {
        return keys;
    }

    /** Returns the batch as a protocol message. */
    public BatchOp toOperation() {
        return operation;
    }

    /** Builds a batch. Not thread-safe. */
    public static final class Builder {

        private final BatchOp.Builder items = BatchOp.newBuilder();
        private final List<Bytes> keys = new ArrayList<>();
        private long bytes;

        private Builder() {}

        /** Sets the value of a key. */
        public Builder put(Bytes key, Bytes value) {
            count(key, value);
            PutOp.Builder put = PutOp.newBuilder().setKey(Operations.view(key)).setValue(Operations.view(value));
            items.addItems(BatchItem.newBuilder().setPut(put));
            return this;
        }

        /** See {@link #put(Bytes, Bytes)}. */
        public Builder put(String key, String value) {
            return put(Bytes.ofText(key), Bytes.ofText(value));
        }

        /** See {@link #put(Bytes, Bytes)}. */
        public Builder put(String key, byte[] value) {
            return put(Bytes.ofText(key), Bytes.copyOf(value));
        }

        /** See {@link #put(Bytes, Bytes)}. */
        public Builder put(byte[] key, byte[] value) {
            return put(Bytes.copyOf(key), Bytes.copyOf(value));
        }

        /** Removes a key, if it exists. */
        public Builder delete(Bytes key) {
            count(key, Bytes.empty());
            items.addItems(
                    BatchItem.newBuilder().setDelete(DeleteOp.newBuilder().setKey(Operations.view(key))));
            return this;
        }

        /** See {@link #delete(Bytes)}. */
        public Builder delete(String key) {
            return delete(Bytes.ofText(key));
        }

        /** See {@link #delete(Bytes)}. */
        public Builder delete(byte[] key) {
            return delete(Bytes.copyOf(key));
        }

        /** Sets the value of a key if the expectation holds; otherwise the whole batch is rejected. */
        public Builder compareAndSet(Bytes key, Expectation expectation, Bytes value) {
            count(key, value);
            items.addItems(BatchItem.newBuilder()
                    .setCompareAndSet(condition(key, expectation).setValue(Operations.view(value))));
            return this;
        }

        /** See {@link #compareAndSet(Bytes, Expectation, Bytes)}. */
        public Builder compareAndSet(String key, Expectation expectation, String value) {
            return compareAndSet(Bytes.ofText(key), expectation, Bytes.ofText(value));
        }

        /** See {@link #compareAndSet(Bytes, Expectation, Bytes)}. */
        public Builder compareAndSet(String key, Expectation expectation, byte[] value) {
            return compareAndSet(Bytes.ofText(key), expectation, Bytes.copyOf(value));
        }

        /** See {@link #compareAndSet(Bytes, Expectation, Bytes)}. */
        public Builder compareAndSet(byte[] key, Expectation expectation, byte[] value) {
            return compareAndSet(Bytes.copyOf(key), expectation, Bytes.copyOf(value));
        }

        /** Removes a key if the expectation holds; otherwise the whole batch is rejected. */
        public Builder compareAndDelete(Bytes key, Expectation expectation) {
            count(key, Bytes.empty());
            items.addItems(BatchItem.newBuilder()
                    .setCompareAndSet(condition(key, expectation).setDelete(true)));
            return this;
        }

        /** See {@link #compareAndDelete(Bytes, Expectation)}. */
        public Builder compareAndDelete(String key, Expectation expectation) {
            return compareAndDelete(Bytes.ofText(key), expectation);
        }

        /** See {@link #compareAndDelete(Bytes, Expectation)}. */
        public Builder compareAndDelete(byte[] key, Expectation expectation) {
            return compareAndDelete(Bytes.copyOf(key), expectation);
        }

        /** Adds to a counter. If it would overflow, or the value is not a counter, the whole batch is rejected. */
        public Builder increment(Bytes key, long delta) {
            count(key, Bytes.empty());
            items.addItems(BatchItem.newBuilder()
                    .setIncrement(IncrementOp.newBuilder()
                            .setKey(Operations.view(key))
                            .setDelta(delta)));
            return this;
        }

        /** See {@link #increment(Bytes, long)}. */
        public Builder increment(String key, long delta) {
            return increment(Bytes.ofText(key), delta);
        }

        /** See {@link #increment(Bytes, long)}. */
        public Builder increment(byte[] key, long delta) {
            return increment(Bytes.copyOf(key), delta);
        }

        /** Returns the number of operations added so far. */
        public int size() {
            return keys.size();
        }

        /**
         * Builds the batch.
         *
         * @throws io.ringkv.common.error.RingKvException BATCH_EMPTY, BATCH_TOO_MANY_KEYS or BATCH_TOO_LARGE
         */
        public Batch build() {
            LimitChecks.checkBatch(keys.size(), bytes);
            return new Batch(items.build(), keys);
        }

        /**
         * Builds a batch for {@link RingKvClient#transact(Batch)}, which may have 20 000 operations.
         *
         * @throws io.ringkv.common.error.RingKvException BATCH_EMPTY or TXN_TOO_LARGE
         */
        public Batch buildForTransaction() {
            LimitChecks.checkTransaction(keys.size(), 0, bytes);
            return keys.isEmpty() ? build() : new Batch(items.build(), keys);
        }

        private void count(Bytes key, Bytes value) {
            LimitChecks.checkKeyLength(key.size());
            LimitChecks.checkValueLength(value.size());
            bytes += key.size() + value.size();
            keys.add(key);
        }

        private CompareAndSetOp.Builder condition(Bytes key, Expectation expectation) {
            if (expectation instanceof Expectation.HasValue expected) {
                LimitChecks.checkValueLength(expected.value().size());
                bytes += expected.value().size();
            }
            return Operations.condition(key, expectation);
        }
    }
}
