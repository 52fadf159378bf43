package io.ringkv.gateway.resp;

import io.ringkv.client.Bytes;
import io.ringkv.client.Expectation;
import io.ringkv.client.Expiry;
import io.ringkv.client.KeyValue;
import io.ringkv.client.ReadOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.kv.SharedCommits;
import io.ringkv.gateway.kv.Step;
import io.ringkv.gateway.kv.Store;
import io.ringkv.gateway.kv.Write;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.GatewayCall;
import io.ringkv.gateway.net.Reservation;
import java.util.List;
import java.util.Optional;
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
    /** The keys of a DEL that cannot be a transaction are deleted so many at a time. */
    private static final int WAVE_KEYS = 128;

    /** A larger value is not kept for the rest of a run, because the memory limit does not count it. */
    private static final int SHARED_ENTRY_BYTES_MAX = 512;

    private final Store store;
    private final SharedCommits commits;
    private final Ttls ttls;

    StringCommands(Store store, SharedCommits commits, Ttls ttls) {
        this.store = store;
        this.commits = commits;
        this.ttls = ttls;
    }

    private static final class KeysCall implements GatewayCall {
        private final List<Bytes> keys;
        private final GatewayCall call;

        KeysCall(List<Bytes> keys, GatewayCall call) {
            this.keys = keys;
            this.call = call;
        }

        @Override
        public List<Bytes> keys() {
            return keys;
        }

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

    /** Returns the cheapest call for a command outside of a transaction; null unless it is a command on keys. */
    @Nullable
    GatewayCall callOf(Command command, Resp resp) {
        return switch (command.name()) {
            case "GET" -> get(command, resp);
            case "SET", "SETEX", "PSETEX", "GETSET" -> set(SetCommand.of(command, ttls), resp);
            case "SETNX" -> setIfAbsent(command);
            case "DEL", "UNLINK" -> delete(command);
            case "INCR", "DECR", "INCRBY", "DECRBY" -> increment(command, CommandSteps.deltaOf(command));
            case "TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME" -> ttl(command);
            case "EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT" -> expire(command);
            case "PERSIST" -> persist(command);
            default -> {
                Step<byte[]> step = CommandSteps.of(command, resp, ttls);
                yield step == null ? null : atomically(step);
            }
        };
    }

    private GatewayCall get(Command command, Resp resp) {
        return new Get(command.expect(1, 1).key(), resp);
    }

    /** Runs a command as a transaction of its own. */
    GatewayCall atomically(Step<byte[]> step) {
        return new KeysCall(
                step.keys(),
                memory -> store.transact(commits, List.of(step), memory).thenApply(replies -> replies.get(0)));
    }

    private GatewayCall set(SetCommand set, Resp resp) {
        Write write = set.write();
        List<Bytes> keys = List.of(write.key());
        if (set.keepsTtl() || set.hasExpired() || set.ifPresent() || set.returnsOld()) {
            return atomically(set.step(resp));
        } else if (set.ifAbsent()) {
            return create(write, Resp.OK, resp.value(Optional.empty()));
        }
        return write.expiry() == null
                ? new Put(write)
                : new KeysCall(keys, memory -> store.write(write).thenApply(written -> Resp.OK));
    }

    private GatewayCall setIfAbsent(Command command) {
        return create(Write.put(command.expect(2, 2).key(), command.argument(1)), Resp.integer(1), Resp.integer(0));
    }

    private GatewayCall create(Write write, byte[] ifCreated, byte[] ifPresent) {
        return new KeysCall(
                List.of(write.key()),
                memory -> store.write(write.expecting(Expectation.absent())).handle((written, failure) -> {
                    if (failure != null && Failures.of(failure).code() != ErrorCode.KEY_EXISTS) {
                        throw Failures.of(failure);
                    }
                    return failure == null ? ifCreated : ifPresent;
                }));
    }

    private GatewayCall increment(Command command, long delta) {
        return new Increment(command.key(), delta);
    }

    private GatewayCall ttl(Command command) {
        Bytes key = command.expect(1, 1).key();
        return new KeysCall(
                List.of(key), memory -> store.expiry(key).thenApply(found -> ttls.reply(command, found.orElse(null))));
    }

    private GatewayCall expire(Command command) {
        Step<byte[]> step = ttls.expire(command);
        Expiry expiry = ttls.expiryOf(command);
        boolean hasConditions = command.arguments().size() > 2;
        return hasConditions || expiry == null ? atomically(step) : setExpiry(command.key(), Optional.of(expiry));
    }

    private GatewayCall persist(Command command) {
        return setExpiry(command.expect(1, 1).key(), Optional.empty());
    }

    private GatewayCall setExpiry(Bytes key, Optional<Expiry> expiry) {
        return new KeysCall(
                List.of(key),
                memory -> store.setExpiry(key, expiry).thenApply(changed -> Resp.integer(changed ? 1 : 0)));
    }

    /** Atomic, unless that exceeds the limits of a transaction. */
    private GatewayCall delete(Command command) {
        List<Bytes> keys = command.keys();
        if (keys.size() == 1) {
            return new KeysCall(keys, memory -> deleteEach(keys));
        }
        GatewayCall atomic = atomically(CommandSteps.delete(keys));
        return new KeysCall(
                keys,
                memory -> atomic.run(memory).exceptionallyCompose(failure -> {
                    RingKvException reason = Failures.of(failure);
                    if (reason.code() != ErrorCode.TXN_TOO_LARGE) {
                        throw reason;
                    }
                    return deleteEach(keys).exceptionally(stopped -> {
                        throw Store.partlyDeleted(stopped);
                    });
                }));
    }

    private CompletableFuture<byte[]> deleteEach(List<Bytes> keys) {
        AtomicLong deleted = new AtomicLong();
        return forEach(
                        keys,
                        index -> store.write(Write.delete(keys.get(index)))
                                .thenAccept(written -> deleted.addAndGet(written.revision() == 0 ? 0 : 1)))
                .thenApply(done -> Resp.integer(deleted.get()));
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

    private final class Get implements GatewayCall {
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
        public void follow(GatewayCall earlier) {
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
    private final class Put implements GatewayCall {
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
        public void follow(GatewayCall earlier) {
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
    private final class Increment implements GatewayCall {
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
        public void follow(GatewayCall earlier) {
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
