package io.ringkv.gateway.resp;

import io.ringkv.client.Bytes;
import io.ringkv.client.Expectation;
import io.ringkv.client.KeyValue;
import io.ringkv.client.ReadOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.kv.Store;
import io.ringkv.gateway.kv.Write;
import io.ringkv.gateway.net.Call;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.Reservation;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The commands on keys.
 *
 * <p>Pipelined commands on one key run in order, which would cost a round trip each. So a run of the same command that
 * waits for its turn shares one operation. That is linearizable: all commands of the run have arrived before the
 * operation starts, and none is answered before it ends, so they take effect at its instant, one after the other.
 */
final class StringCommands {
    private static final int MULTI_GET_BYTES_MAX = 8 << 20;

    /** The keys of a command with several are handled so many at a time. */
    private static final int WAVE_KEYS = 128;

    /** A larger value is not kept for the rest of a run, because the memory limit does not count it. */
    private static final int SHARED_ENTRY_BYTES_MAX = 512;

    private static final ReadOptions WITHOUT_VALUE = ReadOptions.defaults().withMetadataOnly(true);

    private final Store store;

    private record KeysCall(List<Bytes> keys, Call call) implements Call {
        @Override
        public CompletableFuture<byte[]> run(Reservation memory) {
            return call.run(memory);
        }
    }

    /** The operation that a run of commands shares. */
    private static final class Run<T> {
        @Nullable
        CompletableFuture<T> result;

        Bytes lastValue = Bytes.empty();
        long sum;

        CompletableFuture<T> start(Supplier<CompletableFuture<T>> operation) {
            if (result == null) {
                result = CompletableFuture.completedFuture(operation).thenCompose(Supplier::get);
            }
            return result;
        }
    }

    StringCommands(Store store) {
        this.store = store;
    }

    Call get(Command command, Resp resp) {
        return new Get(command.expect(1, 1).key(), resp);
    }

    Call set(Command command, Resp resp) {
        Write write = Write.put(command.expect(2, Integer.MAX_VALUE).key(), command.argument(1));
        Set<String> options = new HashSet<>();
        for (int at = 2; at < command.arguments().size(); at++) {
            if (!Set.of("NX", "XX", "GET").contains(command.option(at))) {
                throw command.unsupported(at);
            }
            options.add(command.option(at));
        }
        boolean ifAbsent = options.contains("NX");
        boolean ifPresent = options.contains("XX");
        if (options.isEmpty()) {
            return new Put(write);
        } else if (ifAbsent && ifPresent) {
            throw new Command.Refusal("ERR syntax error");
        }
        byte[] nil = resp.value(Optional.empty());
        if (ifAbsent && !options.contains("GET")) {
            return new KeysCall(
                    List.of(write.key()),
                    memory -> store.write(write.expecting(Expectation.absent())).handle((written, failure) -> {
                        if (failure != null && Failures.of(failure).code() != ErrorCode.KEY_EXISTS) {
                            throw Failures.of(failure);
                        }
                        return failure == null ? Resp.OK : nil;
                    }));
        }
        boolean returnsOld = options.contains("GET");
        return new KeysCall(
                List.of(write.key()),
                memory -> store.update(write, returnsOld ? ReadOptions.defaults() : WITHOUT_VALUE, old -> {
                            memory.need(old.map(entry -> entry.value().size()).orElse(0));
                            return old.isPresent() ? !ifAbsent : !ifPresent;
                        })
                        .thenApply(updated -> returnsOld
                                ? resp.value(updated.before().map(KeyValue::value))
                                : updated.written().isPresent() ? Resp.OK : nil));
    }

    Call increment(Command command, long delta) {
        return new Increment(command.key(), delta);
    }

    Call delete(Command command) {
        List<Bytes> keys = command.keys();
        return new KeysCall(keys, memory -> {
            AtomicLong deleted = new AtomicLong();
            return forEach(
                            keys,
                            index -> store.write(Write.delete(keys.get(index)))
                                    .thenAccept(written -> deleted.addAndGet(written.revision() == 0 ? 0 : 1)))
                    .handle((done, failure) -> {
                        if (failure == null) {
                            return Resp.integer(deleted.get());
                        }
                        throw keys.size() == 1
                                ? Failures.of(failure)
                                : new RingKvException(
                                        ErrorCode.OUTCOME_UNKNOWN,
                                        "Some of the keys may have been deleted",
                                        Failures.of(failure));
                    });
        });
    }

    Call exists(Command command) {
        List<Bytes> keys = command.keys();
        return new KeysCall(keys, memory -> {
            AtomicLong found = new AtomicLong();
            return forEach(
                            keys,
                            index -> store.get(keys.get(index), WITHOUT_VALUE)
                                    .thenAccept(entry -> found.addAndGet(entry.isPresent() ? 1 : 0)))
                    .thenApply(done -> Resp.integer(found.get()));
        });
    }

    /** Reads the keys one by one, because the client's multi-get would collect values of any size first. */
    Call multiGet(Command command, Resp resp) {
        List<Bytes> keys = command.keys();
        return new KeysCall(keys, memory -> {
            byte[][] values = new byte[keys.size()][];
            AtomicLong bytes = new AtomicLong();
            return forEach(
                            keys,
                            index -> store.get(keys.get(index), ReadOptions.defaults())
                                    .thenAccept(entry -> {
                                        if (bytes.addAndGet(entry.map(found ->
                                                                found.value().size())
                                                        .orElse(0))
                                                > MULTI_GET_BYTES_MAX) {
                                            throw new RingKvException(
                                                    ErrorCode.FRAME_TOO_LARGE,
                                                    "The values of MGET exceed " + MULTI_GET_BYTES_MAX + " bytes");
                                        }
                                        memory.need(bytes.get());
                                        values[index] = resp.value(entry.map(KeyValue::value));
                                    }))
                    .thenApply(done -> Resp.array(Arrays.asList(values)));
        });
    }

    /** Completes when no operation is running any more, even after a failure, so that later commands stay in order. */
    private static CompletableFuture<Void> forEach(List<Bytes> keys, IntFunction<CompletableFuture<Void>> operation) {
        CompletableFuture<Void> waves = CompletableFuture.allOf();
        for (int from = 0; from < keys.size(); from += WAVE_KEYS) {
            int first = from;
            waves = waves.thenCompose(done ->
                    CompletableFuture.allOf(IntStream.range(first, Math.min(keys.size(), first + WAVE_KEYS))
                            .mapToObj(operation)
                            .toArray(CompletableFuture[]::new)));
        }
        return waves;
    }

    private final class Get implements Call {
        private final Bytes key;
        private final Resp resp;
        private Run<Optional<KeyValue>> run = new Run<>();

        Get(Bytes key, Resp resp) {
            this.key = key;
            this.resp = resp;
        }

        @Override
        public List<Bytes> keys() {
            return List.of(key);
        }

        @Override
        public boolean isRead() {
            return true;
        }

        @Override
        public void follow(Call earlier) {
            if (earlier instanceof Get get && get.run.result == null) {
                run = get.run;
            }
        }

        @Override
        public CompletableFuture<byte[]> run(Reservation memory) {
            return run.start(() -> store.get(key, ReadOptions.defaults())).thenApply(entry -> {
                if (entry.isPresent() && entry.get().value().size() + key.size() > SHARED_ENTRY_BYTES_MAX) {
                    run.result = null;
                }
                return resp.value(entry.map(KeyValue::value));
            });
        }
    }

    /** A run writes only its last value. */
    private final class Put implements Call {
        private final Write write;
        private Run<Store.Written> run = new Run<>();

        Put(Write write) {
            this.write = write;
            run.lastValue = write.value();
        }

        @Override
        public List<Bytes> keys() {
            return List.of(write.key());
        }

        @Override
        public void follow(Call earlier) {
            if (earlier instanceof Put put && put.run.result == null) {
                run = put.run;
                run.lastValue = write.value();
            }
        }

        @Override
        public CompletableFuture<byte[]> run(Reservation memory) {
            return run.start(() -> store.write(Write.put(write.key(), run.lastValue)))
                    .thenApply(written -> Resp.OK);
        }
    }

    /** A run adds its sum. Its deltas have one sign, so no step overflows unless the sum does. */
    private final class Increment implements Call {
        private final Bytes key;
        private final long delta;
        private Run<Store.Written> run = new Run<>();

        /** The sum of the run up to this command. */
        private long sumSoFar;

        Increment(Bytes key, long delta) {
            this.key = key;
            this.delta = delta;
            this.sumSoFar = delta;
            run.sum = delta;
        }

        @Override
        public List<Bytes> keys() {
            return List.of(key);
        }

        @Override
        public void follow(Call earlier) {
            if (earlier instanceof Increment other
                    && other.run.result == null
                    && Long.signum(delta) == Long.signum(other.run.sum)
                    && Long.signum(delta) == Long.signum(other.run.sum + delta)) {
                run = other.run;
                run.sum += delta;
                sumSoFar = run.sum;
            }
        }

        @Override
        public CompletableFuture<byte[]> run(Reservation memory) {
            return run.start(() -> store.write(Write.increment(key, run.sum)))
                    .thenApply(written -> written.counter() - (run.sum - sumSoFar))
                    .exceptionallyCompose(
                            failure -> Failures.of(failure).code() == ErrorCode.COUNTER_OVERFLOW && run.sum != delta
                                    ? store.write(Write.increment(key, delta)).thenApply(Store.Written::counter)
                                    : CompletableFuture.failedFuture(failure))
                    .thenApply(Resp::integer);
        }
    }
}
