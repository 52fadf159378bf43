package io.ringkv.gateway.kv;

import io.ringkv.client.Bytes;
import io.ringkv.client.Expectation;
import io.ringkv.client.Expiry;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.KeyValue;
import io.ringkv.client.Transaction;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.Reservation;
import java.math.BigInteger;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The keys of one attempt of a transaction, as its {@link Step}s have changed them so far. */
public final class TransactionView {
    /** The most bytes of values that a transaction reads, and that it returns. */
    private static final int READ_BYTES_MAX = 8 << 20;

    private static final Pattern COUNTER = Pattern.compile("-?[0-9]{1,20}");
    private static final int COUNTER_BYTES_MAX = 20;

    private final Map<Bytes, State> states = new LinkedHashMap<>();
    private final Reservation memory;
    private long returnedBytes;

    private static final class State {
        Step.Reads reads = Step.Reads.NOTHING;
        Optional<KeyValue> stored = Optional.empty();
        Optional<Bytes> value = Optional.empty();
        Optional<Duration> remaining = Optional.empty();
        Optional<Expiry> newExpiry = Optional.empty();
        boolean keepsExpiry;
        boolean written;
    }

    private TransactionView(Reservation memory) {
        this.memory = memory;
    }

    /** Reads what the steps need, runs them in order, and hands their writes to the transaction. */
    static <T> CompletableFuture<List<T>> run(Transaction transaction, List<Step<T>> steps, Reservation memory) {
        TransactionView view = new TransactionView(memory);
        for (Step<T> step : steps) {
            for (Bytes key : step.keys()) {
                State state = view.states.computeIfAbsent(key, first -> new State());
                state.reads = step.reads().compareTo(state.reads) > 0 ? step.reads() : state.reads;
            }
        }
        return view.read(transaction).thenApply(read -> {
            List<T> results =
                    steps.stream().map(step -> step.action().apply(view)).toList();
            view.states.forEach((key, state) -> flush(transaction, key, state));
            return results;
        });
    }

    private CompletableFuture<Void> read(Transaction transaction) {
        return transaction
                .getStored(keys(Step.Reads.VALUE, Step.Reads.EXPIRY), READ_BYTES_MAX)
                .thenAcceptBoth(transaction.getMetadata(keys(Step.Reads.METADATA)), (values, metadata) -> {
                    values.values().forEach(this::found);
                    metadata.values().forEach(this::found);
                })
                .thenCompose(found -> CompletableFuture.allOf(keys(Step.Reads.EXPIRY).stream()
                        .filter(this::exists)
                        .map(key -> transaction
                                .expiry(key)
                                .thenAccept(expiry -> state(key).remaining = expiry.flatMap(KeyExpiry::remaining)))
                        .toArray(CompletableFuture<?>[]::new)));
    }

    private List<Bytes> keys(Step.Reads... reads) {
        return states.keySet().stream()
                .filter(key -> List.of(reads).contains(state(key).reads))
                .toList();
    }

    private void found(KeyValue entry) {
        State state = state(entry.key());
        state.stored = Optional.of(entry);
        state.value = Optional.of(entry.value());
        state.keepsExpiry = true;
    }

    private static void flush(Transaction transaction, Bytes key, State state) {
        if (!state.written) {
            return;
        }
        if (state.value.isEmpty()) {
            transaction.delete(key);
        } else if (state.keepsExpiry) {
            transaction.putKeepingExpiry(key, state.value.get());
        } else if (state.newExpiry.isPresent()) {
            transaction.put(key, state.value.get(), state.newExpiry.get());
        } else {
            transaction.put(key, state.value.get());
        }
    }

    private State state(Bytes key) {
        return Objects.requireNonNull(states.get(key), "a key that no step has declared");
    }

    /** Needs METADATA. */
    public boolean exists(Bytes key) {
        return state(key).value.isPresent();
    }

    /** The key with its revisions; empty if it is absent or this transaction has written it. Needs METADATA. */
    public Optional<KeyValue> stored(Bytes key) {
        return state(key).stored.filter(entry -> !state(key).written);
    }

    /** Returns the value for a reply, and reserves memory for it. Needs VALUE. */
    public Optional<Bytes> get(Bytes key) {
        Optional<Bytes> value = state(key).value;
        returnedBytes += value.map(Bytes::size).orElse(0);
        if (returnedBytes > READ_BYTES_MAX) {
            throw new RingKvException(
                    ErrorCode.FRAME_TOO_LARGE, "The values that are read exceed " + READ_BYTES_MAX + " bytes");
        }
        memory.need(returnedBytes);
        return value;
    }

    /** The time until the key expires; empty if it never does. Needs EXPIRY. */
    public Optional<Duration> remaining(Bytes key) {
        return state(key).remaining;
    }

    /** Sets the value and the expiry. */
    public void put(Bytes key, Bytes value, @Nullable Expiry expiry) {
        set(key, Optional.of(value), expiry);
    }

    /** Sets only the value. Needs METADATA. */
    public void putKeepingExpiry(Bytes key, Bytes value) {
        state(key).value = Optional.of(value);
        state(key).written = true;
    }

    /** Sets only the expiry. Needs VALUE. */
    public void expire(Bytes key, @Nullable Expiry expiry) {
        set(key, state(key).value, expiry);
    }

    /** Removes the key. */
    public void delete(Bytes key) {
        set(key, Optional.empty(), null);
    }

    private void set(Bytes key, Optional<Bytes> value, @Nullable Expiry expiry) {
        State state = state(key);
        state.value = value;
        state.newExpiry = Optional.ofNullable(expiry);
        state.remaining = expiry instanceof Expiry.Ttl ttl ? Optional.of(ttl.ttl()) : Optional.empty();
        state.keepsExpiry = false;
        state.written = true;
    }

    /**
     * Adds to a counter as a shard does, and returns the sum. Needs VALUE.
     *
     * @throws RingKvException NOT_A_COUNTER or COUNTER_OVERFLOW
     */
    public long increment(Bytes key, long delta) {
        Bytes text = state(key).value.orElse(Bytes.utf8("0"));
        if (text.size() > COUNTER_BYTES_MAX
                || !COUNTER.matcher(text.toUtf8()).matches()
                || new BigInteger(text.toUtf8()).bitLength() >= Long.SIZE) {
            throw failure(ErrorCode.NOT_A_COUNTER, key, "does not hold a counter");
        }
        BigInteger sum = new BigInteger(text.toUtf8()).add(BigInteger.valueOf(delta));
        if (sum.bitLength() >= Long.SIZE) {
            throw failure(ErrorCode.COUNTER_OVERFLOW, key, "would leave the range of 64 bits");
        }
        putKeepingExpiry(key, Bytes.utf8(sum.toString()));
        return sum.longValue();
    }

    /**
     * Checks a condition as a shard does. Needs VALUE for a condition on the value, and otherwise METADATA.
     *
     * @throws RingKvException VALUE_MISMATCH, REVISION_MISMATCH or KEY_EXISTS
     */
    public void check(Bytes key, Expectation expectation) {
        if (expectation instanceof Expectation.HasValue expected) {
            if (!state(key).value.equals(Optional.of(expected.value()))) {
                throw failure(ErrorCode.VALUE_MISMATCH, key, "does not have the expected value");
            }
        } else if (expectation instanceof Expectation.HasRevision expected) {
            if (stored(key).map(KeyValue::modRevision).orElse(0L) != expected.modRevision()) {
                throw failure(ErrorCode.REVISION_MISMATCH, key, "does not have the expected revision");
            }
        } else if (exists(key)) {
            throw failure(ErrorCode.KEY_EXISTS, key, "exists");
        }
    }

    private static RingKvException failure(ErrorCode code, Bytes key, String problem) {
        return new RingKvException(code, "The key " + Failures.quoted(key.toUtf8()) + " " + problem);
    }
}
