package io.ringkv.testing.record;

import io.ringkv.client.Batch;
import io.ringkv.client.BatchResult;
import io.ringkv.client.Bytes;
import io.ringkv.client.CompareAndSetResult;
import io.ringkv.client.Consistency;
import io.ringkv.client.DeleteResult;
import io.ringkv.client.Expectation;
import io.ringkv.client.GetResult;
import io.ringkv.client.IncrementResult;
import io.ringkv.client.KeyValue;
import io.ringkv.client.MultiGetResult;
import io.ringkv.client.PutResult;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.error.Effect;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.testing.ForwardingClient;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A client that delegates to another and records the operations on single keys. The completion is recorded before the
 * caller sees it, so that the caller's next operation begins later in the history. Safe for use by any thread.
 * Transactions, watches, leases and locks are not recorded.
 */
final class RecordingClient extends ForwardingClient {
    private final RingKvClient client;
    private final HistoryRecorder recorder;

    RecordingClient(RingKvClient client, HistoryRecorder recorder) {
        super(client);
        this.client = client;
        this.recorder = recorder;
    }

    @Override
    public CompletableFuture<GetResult> get(Bytes key, ReadOptions options) {
        if (!isRecorded(options)) {
            return client.get(key, options);
        }
        OpenOperation read = recorder.begin(Function.READ, key, Datum.nothing());
        return watch(
                List.of(read),
                () -> client.get(key, options),
                result -> ok(read, value(result.entry().orElse(null))));
    }

    @Override
    public CompletableFuture<MultiGetResult> multiGet(Collection<Bytes> keys, ReadOptions options) {
        if (!isRecorded(options)) {
            return client.multiGet(keys, options);
        }
        Map<Bytes, OpenOperation> reads = new LinkedHashMap<>();
        keys.forEach(
                key -> reads.computeIfAbsent(key, unread -> recorder.begin(Function.READ, unread, Datum.nothing())));
        return watch(
                List.copyOf(reads.values()),
                () -> client.multiGet(keys, options),
                result -> reads.forEach(
                        (key, read) -> ok(read, value(result.entries().get(key)))));
    }

    /** Weaker consistency levels may legitimately return stale values. */
    private static boolean isRecorded(ReadOptions options) {
        return options.consistency() == Consistency.LINEARIZABLE && !options.metadataOnly();
    }

    @Override
    public CompletableFuture<PutResult> put(Bytes key, Bytes value, WriteOptions options) {
        OpenOperation write = recorder.begin(Function.WRITE, key, datum(value));
        return watch(List.of(write), () -> client.put(key, value, options), result -> ok(write, Datum.nothing()));
    }

    @Override
    public CompletableFuture<DeleteResult> delete(Bytes key, WriteOptions options) {
        OpenOperation delete = recorder.begin(Function.DELETE, key, Datum.nothing());
        return watch(
                List.of(delete),
                () -> client.delete(key, options),
                result -> ok(delete, Datum.of(Boolean.toString(result.existed()))));
    }

    @Override
    public CompletableFuture<IncrementResult> increment(Bytes key, long delta, WriteOptions options) {
        OpenOperation increment = recorder.begin(Function.INCREMENT, key, Datum.of(delta));
        return watch(
                List.of(increment),
                () -> client.increment(key, delta, options),
                result -> ok(increment, Datum.of(result.value())));
    }

    @Override
    public CompletableFuture<CompareAndSetResult> compareAndSet(
            Bytes key, Expectation expectation, Bytes value, WriteOptions options) {
        return conditional(
                key, expectation, datum(value), () -> client.compareAndSet(key, expectation, value, options));
    }

    @Override
    public CompletableFuture<CompareAndSetResult> compareAndDelete(
            Bytes key, Expectation expectation, WriteOptions options) {
        return conditional(key, expectation, Datum.nothing(), () -> client.compareAndDelete(key, expectation, options));
    }

    @SuppressWarnings("ReferenceEquality")
    private CompletableFuture<CompareAndSetResult> conditional(
            Bytes key, Expectation expectation, Datum next, Supplier<CompletableFuture<CompareAndSetResult>> call) {
        if (expectation instanceof Expectation.HasRevision) {
            // Histories have no revisions, so the comparison is not checked; the value written or found is.
            OpenOperation write = recorder.begin(next == Datum.nothing() ? Function.DELETE : Function.WRITE, key, next);
            return watch(List.of(write), call, result -> {
                if (result.applied()) {
                    ok(write, Datum.nothing());
                } else if (isSeen(result)) {
                    recorder.endAsRead(write, value(result.current().orElse(null)));
                } else {
                    recorder.end(write, Outcome.FAIL, Datum.nothing(), Operation.REFUSED_UNSEEN);
                }
            });
        }
        Datum expected = expectation instanceof Expectation.HasValue has ? datum(has.value()) : Datum.nothing();
        OpenOperation swap = recorder.begin(Function.CAS, key, Datum.of(List.of(expected, next)));
        return watch(List.of(swap), call, result -> {
            if (result.applied()) {
                ok(swap, Datum.nothing());
            } else {
                recorder.end(
                        swap,
                        Outcome.FAIL,
                        value(result.current().orElse(null)),
                        isSeen(result) ? Operation.REFUSED : Operation.REFUSED_UNSEEN);
            }
        });
    }

    /** Whether the refusal tells what was there instead; revision 0 is nothing. */
    private static boolean isSeen(CompareAndSetResult refused) {
        return refused.current().isPresent()
                || (refused.revision() == 0 && refused.refusal().orElse(null) != ErrorCode.KEY_EXISTS);
    }

    @Override
    public CompletableFuture<BatchResult> batch(Batch batch, WriteOptions options) {
        batch.keys().forEach(recorder::leaveOut);
        return client.batch(batch, options);
    }

    private void ok(OpenOperation call, Datum output) {
        recorder.end(call, Outcome.OK, output, "");
    }

    private <T> CompletableFuture<T> watch(
            List<OpenOperation> calls, Supplier<CompletableFuture<T>> call, Consumer<T> onAnswer) {
        CompletableFuture<T> answer;
        try {
            answer = call.get();
        } catch (RuntimeException refused) {
            // Refused by the method itself: nothing was sent.
            calls.forEach(open -> recorder.end(open, Outcome.FAIL, Datum.nothing(), "not sent"));
            throw refused;
        }
        CompletableFuture<T> watched = answer.newIncompleteFuture();
        CompletableFuture<T> unused = answer.whenComplete((result, failure) -> {
            if (failure == null) {
                onAnswer.accept(result);
                watched.complete(result);
            } else {
                calls.forEach(open -> fail(open, failure));
                watched.completeExceptionally(failure);
            }
        });
        return watched;
    }

    private void fail(OpenOperation call, Throwable failure) {
        ErrorCode code = failure instanceof RingKvException known ? known.code() : ErrorCode.INTERNAL;
        boolean harmless = call.function().isRead() || code.effect() == Effect.NOT_APPLIED;
        recorder.end(call, harmless ? Outcome.FAIL : Outcome.INFO, Datum.nothing(), code.name());
    }

    private static Datum value(@org.jspecify.annotations.Nullable KeyValue entry) {
        return entry == null ? Datum.nothing() : datum(entry.value());
    }

    private static Datum datum(Bytes value) {
        return Datum.of(HistoryRecorder.text(value));
    }
}
