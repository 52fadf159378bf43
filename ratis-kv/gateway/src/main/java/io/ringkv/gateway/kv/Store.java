package io.ringkv.gateway.kv;

import io.ringkv.auth.rules.IdempotencyClaim;
import io.ringkv.client.AsyncSnapshot;
import io.ringkv.client.Batch;
import io.ringkv.client.BulkDeletion;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClusterHistory;
import io.ringkv.client.CompareAndSetResult;
import io.ringkv.client.Expectation;
import io.ringkv.client.Expiry;
import io.ringkv.client.FencingToken;
import io.ringkv.client.GetResult;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.KeyHistory;
import io.ringkv.client.KeyValue;
import io.ringkv.client.Leases;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanCursor;
import io.ringkv.client.ScanPage;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Transaction;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchRequest;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.Sha256;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.GatewayConnection;
import io.ringkv.gateway.net.Reservation;
import io.ringkv.rpc.ClusterStatus;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The key-value operations of the gateway. Every request of every protocol passes through here, and the protocols only
 * translate. A failed condition is a {@link RingKvException} of the family CONDITION_FAILED. A method may also throw
 * directly. Used on the connection's event loop.
 */
public final class Store {
    private static final int IDEMPOTENCY_KEY_CHARS_MAX = 255;

    /** Smaller writes skip the {@link WriteWindow}, so that ordinary values never wait behind a burst. */
    private static final int LARGE_WRITE_BYTES = 64 << 10;

    private final Login login;

    /**
     * The result of a write.
     *
     * @param revision the revision of the change; 0 if nothing changed
     * @param counter the new value after an INCREMENT
     */
    public record Written(long revision, long counter) {}

    /**
     * The result of {@link #update}.
     *
     * @param before the entry for which the condition was decided
     * @param written empty if the condition did not hold
     */
    public record Updated(Optional<KeyValue> before, Optional<Written> written) {}

    /** Each operation runs as the user that the login has when it starts. */
    public Store(Login login) {
        this.login = login;
    }

    /** Reads a key. */
    public CompletableFuture<Optional<KeyValue>> get(Bytes key, ReadOptions options) {
        return login.client().get(key, options).thenApply(GetResult::entry);
    }

    /** Reads a key as it was at a revision of its shard. */
    public CompletableFuture<Optional<KeyValue>> getAt(Bytes key, long revision) {
        return login.client().history().get(key, revision);
    }

    /** Reads the keys that exist, without their values. */
    public CompletableFuture<Map<Bytes, KeyValue>> metadata(List<Bytes> keys) {
        return login.client().begin(ReadOptions.defaults().timeout()).getMetadata(keys);
    }

    /** Returns when a key expires; empty if it does not exist. */
    public CompletableFuture<Optional<KeyExpiry>> expiry(Bytes key) {
        return login.client().expiry(key, ReadOptions.defaults());
    }

    /** Replaces or removes the expiry of a key. See {@link RingKvClient#setExpiry}. */
    public CompletableFuture<Boolean> setExpiry(Bytes key, Optional<Expiry> expiry) {
        return login.client()
                .setExpiry(key, new WriteOptions(WriteOptions.defaults().timeout(), Optional.empty(), expiry));
    }

    /** Reads one page of a key's changes, newest first. See {@link ClusterHistory#page}. */
    public CompletableFuture<KeyHistory> history(Bytes key, int limit, long before, Reservation memory) {
        memory.need(TransactionView.SCAN_BYTES);
        return login.client().history().page(key, limit, before);
    }

    /** Starts a watch, which the caller must close. */
    public CompletableFuture<Watch> watch(WatchRequest request) {
        return login.client().watch(request);
    }

    /** Returns the interface for leases. */
    public Leases leases() {
        return login.client().leases();
    }

    /**
     * Runs steps as one transaction over any shards, again after a conflict, and returns their results. If a step
     * throws, nothing is written.
     *
     * @param guard a lock that must still be held; null for none
     */
    public <T> CompletableFuture<List<T>> transact(
            List<Step<T>> steps, @Nullable FencingToken guard, Reservation memory) {
        return transact(steps, guard, memory, (results, committed) -> results);
    }

    /** The same, with a function that is given the committed transaction. */
    public <T, R> CompletableFuture<R> transact(
            List<Step<T>> steps,
            @Nullable FencingToken guard,
            Reservation memory,
            BiFunction<List<T>, Transaction, R> describe) {
        return login.client()
                .transact(transaction -> Step.runAll(
                                steps,
                                new TransactionView(guard == null ? transaction : transaction.guard(guard), memory))
                        .<Supplier<R>>thenApply(results -> () -> describe.apply(results, transaction)))
                .thenApply(Supplier::get);
    }

    /**
     * Like {@link #transact(List, FencingToken, Reservation)}, for steps that use no revisions and so may share a
     * commit with other callers.
     */
    public CompletableFuture<List<byte[]>> transact(
            SharedCommits commits, List<Step<byte[]>> steps, Reservation memory) {
        return commits.transact(login.sender(), steps, memory);
    }

    /** Opens a snapshot of which this process keeps nothing. */
    public CompletableFuture<AsyncSnapshot> snapshot(List<Bytes> prefixes) {
        return login.client()
                .snapshot(prefixes, ReadOptions.defaults().timeout())
                .thenApply(AsyncSnapshot::detach);
    }

    /** Returns the snapshot with this id. */
    public CompletableFuture<AsyncSnapshot> snapshot(String id) {
        return login.client().joinSnapshot(id, ReadOptions.defaults().timeout());
    }

    /** Counts keys. */
    public CompletableFuture<Long> count(ScanRequest request, Reservation memory) {
        memory.need(TransactionView.KEY_SCAN_BYTES);
        return login.client().count(request);
    }

    /**
     * Deletes the keys with a prefix, not atomically, and completes when that has ended. Needs the rights for all of
     * them.
     */
    public CompletableFuture<BulkDeletion> deletePrefix(Bytes prefix, Reservation memory) {
        LimitChecks.checkKeyLength(prefix.size());
        return deletePrefixes(List.of(prefix), memory);
    }

    /**
     * Like {@link #deletePrefix}, for one prefix after the other under one id, and completes with the last deletion. An
     * empty prefix stands for all keys. Checks all rights first.
     */
    public CompletableFuture<BulkDeletion> deletePrefixes(List<Bytes> prefixes, Reservation memory) {
        for (Bytes prefix : prefixes) {
            byte[] bytes = prefix.toByteArray();
            login.require(
                    "deletePrefix",
                    rights -> rights.mayReadPrefix(bytes) && rights.mayWritePrefix(bytes),
                    "the rights to read and write all keys with the prefix " + prefix);
        }
        memory.need(TransactionView.KEY_SCAN_BYTES);
        CompletableFuture<BulkDeletion> last =
                ended(BulkDeletion.start(login.client(), ScanRequest.prefix(prefixes.get(0))), false);
        for (Bytes prefix : prefixes.subList(1, prefixes.size())) {
            last = last.thenCompose(earlier -> ended(earlier.thenDelete(ScanRequest.prefix(prefix)), true));
        }
        return last;
    }

    private static CompletableFuture<BulkDeletion> ended(BulkDeletion deletion, boolean followsOthers) {
        return deletion.deleted().handle((keys, failure) -> {
            if (failure != null) {
                throw followsOthers || deletion.mayHaveDeleted() ? partlyDeleted(failure) : Failures.of(failure);
            }
            return deletion;
        });
    }

    /** The error for a deletion of several keys that has stopped at some point. */
    public static RingKvException partlyDeleted(Throwable failure) {
        RingKvException reason = Failures.of(failure);
        return new RingKvException(
                ErrorCode.OUTCOME_UNKNOWN, "Some of the keys may have been deleted before " + reason.code(), reason);
    }

    /** Applies a write. */
    public CompletableFuture<Written> write(Write write) {
        return write(write, WriteOptions.defaults());
    }

    /** Applies a write, once per idempotency key if there is one. */
    public CompletableFuture<Written> write(Write write, @Nullable String idempotencyKey) {
        return idempotencyKey == null
                ? write(write)
                : claim(idempotencyKey, batchOf(List.of(write))).thenCompose(options -> write(write, options));
    }

    private CompletableFuture<Written> write(Write write, WriteOptions options) {
        return inTurn(write.key(), write.value().size(), () -> send(write, options));
    }

    /** The timeout of a large write starts in its turn, for which it waits as long as for memory. */
    private <T> CompletableFuture<T> inTurn(Bytes key, int bytes, Supplier<CompletableFuture<T>> write) {
        if (bytes < LARGE_WRITE_BYTES) {
            return write.get();
        }
        return login.windowFor(key)
                .send(
                        bytes,
                        Duration.ofSeconds(GatewayConnection.STALL_SECONDS),
                        () -> login.isConnected()
                                ? write.get()
                                : CompletableFuture.failedFuture(Failures.clientLeft()));
    }

    private CompletableFuture<Written> send(Write write, WriteOptions given) {
        WriteOptions options =
                new WriteOptions(given.timeout(), given.idempotencyKey(), Optional.ofNullable(write.expiry()));
        RingKvClient kv = login.client();
        Expectation expectation = write.expectation();
        if (expectation != null) {
            return (write.kind() == Write.Kind.DELETE
                            ? kv.compareAndDelete(write.key(), expectation, options)
                            : kv.compareAndSet(write.key(), expectation, write.value(), options))
                    .thenApply(Store::applied);
        }
        return switch (write.kind()) {
            case PUT -> kv.put(write.key(), write.value(), options).thenApply(put -> new Written(put.revision(), 0));
            case DELETE -> kv.delete(write.key(), options).thenApply(deleted -> new Written(deleted.revision(), 0));
            case INCREMENT ->
                kv.increment(write.key(), write.delta(), options)
                        .thenApply(sum -> new Written(sum.revision(), sum.value()));
        };
    }

    private static Written applied(CompareAndSetResult result) {
        if (result.refusal().isPresent()) {
            throw RingKvException.builder(result.refusal().get())
                    .detail("revision", result.revision())
                    .build();
        }
        return new Written(result.revision(), 0);
    }

    /** Applies writes to keys of one shard atomically, once per idempotency key if there is one. */
    public CompletableFuture<Written> batch(List<Write> writes, @Nullable String idempotencyKey) {
        Batch batch = batchOf(writes);
        int bytes = writes.stream().mapToInt(write -> write.value().size()).sum();
        return (idempotencyKey == null
                        ? CompletableFuture.completedFuture(WriteOptions.defaults())
                        : claim(idempotencyKey, batch))
                .thenCompose(options ->
                        inTurn(writes.get(0).key(), bytes, () -> login.client().batch(batch, options)))
                .thenApply(result -> {
                    if (result.refusal().isPresent()) {
                        throw RingKvException.builder(result.refusal().get())
                                .detail("failedIndex", result.failedIndex().orElseThrow())
                                .build();
                    }
                    return new Written(result.revision(), 0);
                });
    }

    private static Batch batchOf(List<Write> writes) {
        Batch.Builder batch = Batch.builder();
        writes.forEach(write -> write.addTo(batch));
        return batch.build();
    }

    /**
     * Binds an idempotency key to a request in the whole cluster, and returns the options for its write. The shard of
     * the write alone would not notice a reuse with a key of another shard. So a write that can never change anything
     * is first sent to a shard that depends only on the idempotency key, with a hash of the request in its condition.
     */
    private CompletableFuture<WriteOptions> claim(String idempotencyKey, Batch request) {
        if (idempotencyKey.isEmpty() || idempotencyKey.length() > IDEMPOTENCY_KEY_CHARS_MAX) {
            throw Failures.invalid("The idempotency key has " + idempotencyKey.length()
                    + " characters; it must have 1 to " + IDEMPOTENCY_KEY_CHARS_MAX);
        }
        Bytes claim = Bytes.utf8("claim:" + idempotencyKey);
        Bytes key = Bytes.utf8(IdempotencyClaim.KEY_PREFIX + idempotencyKey);
        Expectation never = Expectation.revision(
                IdempotencyClaim.REVISION_MIN | (hash(request.toOperation().toByteArray()) >>> 2));
        return login.client()
                .compareAndDelete(key, never, WriteOptions.defaults().withIdempotencyKey(claim))
                .thenApply(
                        refused -> WriteOptions.defaults().withIdempotencyKey(Bytes.utf8("write:" + idempotencyKey)));
    }

    /** The first 8 bytes of the SHA-256. */
    public static long hash(byte[] bytes) {
        return ByteBuffer.wrap(Sha256.of(bytes)).getLong();
    }

    /**
     * Applies a write under a condition on the metadata of its key, which a shard cannot evaluate. The result is
     * linearizable.
     */
    public CompletableFuture<Updated> update(Write write, Predicate<Optional<KeyValue>> condition) {
        return login.client()
                .transact(transaction -> transaction
                        .getEntry(write.key(), false)
                        .thenApply(before -> {
                            boolean holds = condition.test(before);
                            if (holds) {
                                write.addTo(transaction);
                            }
                            Supplier<Updated> afterCommit = () -> new Updated(
                                    before,
                                    holds ? Optional.of(new Written(transaction.revision(), 0)) : Optional.empty());
                            return afterCommit;
                        }))
                .thenApply(Supplier::get);
    }

    /** Reads one page of keys in order. It has at most {@link ScanRequest#pageEntries} entries and about 1 MiB. */
    public CompletableFuture<ScanPage> scan(ScanRequest request, Reservation memory) {
        TransactionView.reserveFor(request, memory);
        return firstPage(login.client().scan(request));
    }

    /** Reads one page, and closes the cursor. */
    public static CompletableFuture<ScanPage> firstPage(ScanCursor cursor) {
        return cursor.nextPage().whenComplete((page, failure) -> cursor.close());
    }

    /** Passes the keys of a scan to the visitor, in order, until it returns false. */
    public CompletableFuture<Void> visitKeys(ScanRequest request, Reservation memory, Predicate<Bytes> visitor) {
        memory.need(TransactionView.KEY_SCAN_BYTES);
        ScanCursor cursor = login.client().scan(request.withKeysOnly(true));
        CompletableFuture<Void> done = new CompletableFuture<>();
        visitPages(cursor, visitor, done);
        return done.whenComplete((nothing, failure) -> cursor.close());
    }

    /** Completes one future instead of chaining one per page, which would grow with the number of keys. */
    private void visitPages(ScanCursor cursor, Predicate<Bytes> visitor, CompletableFuture<Void> done) {
        var unused = cursor.nextPage()
                .thenAcceptAsync(
                        page -> {
                            if (!login.isConnected()) {
                                done.completeExceptionally(Failures.clientLeft());
                            } else if (page.entries().stream()
                                            .map(KeyValue::key)
                                            .allMatch(visitor)
                                    && page.more()) {
                                visitPages(cursor, visitor, done);
                            } else {
                                done.complete(null);
                            }
                        },
                        login.loop())
                .exceptionally(failure -> {
                    done.completeExceptionally(failure);
                    return null;
                });
    }

    /** Returns the status of the cluster. */
    public CompletableFuture<ClusterStatus> status() {
        return login.client().status();
    }
}
