package io.ringkv.client;

import com.google.protobuf.ByteString;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.ring.Token;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.GrantOp;
import io.ringkv.rpc.LeaseOp;
import io.ringkv.rpc.LeasesOp;
import io.ringkv.rpc.LeasesResult;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.SetTtlClockOp;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Grants, renews and revokes leases. A lease ends when it has not been renewed for its TTL, and never comes back. The
 * keys that are attached to it, on any shards, are then deleted within about a second. Thread-safe; requests have a
 * timeout of 5 s by default.
 */
public final class Leases {
    /** The TTL of a lease, unless another is asked for. */
    public static final Duration DEFAULT_TTL = Duration.ofSeconds(15);

    private final Calls calls;
    private final Duration requestTimeout;

    Leases(Calls calls, Duration requestTimeout) {
        LimitChecks.checkRequestTimeoutMillis(requestTimeout.toMillis());
        this.calls = calls;
        this.requestTimeout = requestTimeout;
    }

    /** Returns a view whose requests have this timeout. Automatic renewals keep their own. */
    public Leases withTimeout(Duration changed) {
        return new Leases(calls, changed);
    }

    /** Grants a lease of 5 s to 1 h, which this client renews until it is closed. */
    public CompletableFuture<Lease> open(Duration ttl) {
        long sentNanos = calls.nanos();
        return grant(ttl).thenApply(id -> Lease.start(calls, this, id, ttl, sentNanos));
    }

    /** Renews an existing lease now, and then until it is closed. Fails with LEASE_ENDED. */
    public CompletableFuture<Lease> keepAlive(LeaseId id) {
        long sentNanos = calls.nanos();
        return renew(id).thenApply(ttl -> Lease.start(calls, this, id, ttl, sentNanos));
    }

    /** Grants a lease of 5 s to 1 h, which the caller must renew. */
    public CompletableFuture<LeaseId> grant(Duration ttl) {
        LimitChecks.checkLeaseMillis(TimeUnit.MILLISECONDS.convert(ttl));
        return calls.withMap(requestTimeout, map -> {
            Token token = new Token(calls.core().random().nextLong());
            GrantOp grant = GrantOp.newBuilder()
                    .setToken(token.bits())
                    .setTtlMillis(ttl.toMillis())
                    .build();
            return calls.succeed(
                    OperationType.OPERATION_TYPE_GRANT,
                    grant,
                    token,
                    requestTimeout,
                    (reply, shard) -> new LeaseId(new Token(reply.getNumber()), reply.getRevision()));
        });
    }

    /** Renews a lease once, and returns its TTL. Fails with LEASE_ENDED. */
    public CompletableFuture<Duration> renew(LeaseId id) {
        return send(OperationType.OPERATION_TYPE_RENEW, id, requestTimeout);
    }

    /** Ends a lease. Returns false if it had ended before. */
    public CompletableFuture<Boolean> revoke(LeaseId id) {
        return send(OperationType.OPERATION_TYPE_REVOKE, id, requestTimeout)
                .thenApply(ttl -> true)
                .exceptionallyCompose(failure -> Calls.codeOf(failure) == ErrorCode.LEASE_ENDED
                        ? Calls.done(false)
                        : CompletableFuture.failedFuture(failure));
    }

    CompletableFuture<Duration> send(OperationType type, LeaseId id, Duration timeout) {
        return calls.succeed(
                type,
                LeaseOp.newBuilder().setLease(id.toBytes()).build(),
                id.token(),
                timeout,
                (reply, shard) -> Duration.ofMillis(reply.getNumber()));
    }

    /** Looks up a lease; empty if it has ended. */
    public CompletableFuture<Optional<LeaseStatus>> find(LeaseId id) {
        return calls.acrossSplits(
                        requestTimeout,
                        () -> read(LeasesOp.newBuilder().addLeases(id.toBytes()).build(), id.token()))
                .thenApply(page -> statuses(page).findFirst());
    }

    /** Lists all leases, shard by shard. */
    public CompletableFuture<List<LeaseStatus>> list() {
        return calls.acrossSplits(
                        requestTimeout,
                        () -> calls.withMap(
                                requestTimeout,
                                map -> Calls.all(map.shards().stream()
                                        .map(shard -> list(shard, ByteString.EMPTY, new ArrayList<>()))
                                        .toList())))
                .thenApply(shards -> shards.stream().flatMap(List::stream).toList());
    }

    private CompletableFuture<List<LeaseStatus>> list(ShardRecord shard, ByteString after, List<LeaseStatus> found) {
        LeasesOp operation = LeasesOp.newBuilder()
                .setAfter(after)
                .setRange(ShardMapMessages.toMessage(shard.range()))
                .build();
        return read(operation, shard.range().endInclusive()).thenCompose(page -> {
            statuses(page).forEach(found::add);
            return page.getNext().isEmpty() ? Calls.done(found) : list(shard, page.getNext(), found);
        });
    }

    /**
     * Lists the readable keys that have a lease, such as locks. It is an overview, with at most 1000 keys of each
     * shard.
     */
    public CompletableFuture<Map<Bytes, LeaseId>> attachedKeys() {
        return calls.onEveryShard(
                        OperationType.OPERATION_TYPE_LEASES,
                        range -> LeasesOp.newBuilder()
                                .setAttachedKeys(true)
                                .setRange(ShardMapMessages.toMessage(range))
                                .build(),
                        requestTimeout,
                        (reply, shard) ->
                                LeasesResult.parseFrom(reply.getBody()).getAttachedList())
                .thenApply(shards -> shards.stream()
                        .flatMap(List::stream)
                        .collect(Collectors.toMap(
                                entry -> Bytes.wrap(entry.getKey().toByteArray()),
                                entry -> LeaseId.of(entry.getLease()))));
    }

    private CompletableFuture<LeasesResult> read(LeasesOp operation, Token token) {
        return calls.succeed(
                OperationType.OPERATION_TYPE_LEASES,
                operation,
                token,
                requestTimeout,
                (reply, shard) -> LeasesResult.parseFrom(reply.getBody()));
    }

    private static Stream<LeaseStatus> statuses(LeasesResult page) {
        return page.getLeasesList().stream()
                .map(lease -> new LeaseStatus(
                        LeaseId.of(lease.getId()),
                        Duration.ofMillis(lease.getTtlMillis()),
                        Duration.ofMillis(lease.getRemainingMillis())));
    }

    /**
     * Sets whether the TTLs of keys that are written from now on count wall-clock time, and so also the time in which
     * the cluster is down. Leases never do. If it fails, some shards may have the new setting; call it again.
     */
    public CompletableFuture<Void> setWallClockTtls(boolean wallClock) {
        return calls.onEveryShard(
                OperationType.OPERATION_TYPE_SET_TTL_CLOCK,
                range -> SetTtlClockOp.newBuilder()
                        .setWallClock(wallClock)
                        .setRange(ShardMapMessages.toMessage(range))
                        .build(),
                requestTimeout);
    }

    /** When a key expires; empty if it does not exist. */
    CompletableFuture<Optional<KeyExpiry>> expiryOf(Bytes key, Duration timeout) {
        GetOp get = GetOp.newBuilder()
                .setKey(Operations.view(key))
                .setMetadataOnly(true)
                .build();
        OperationRequest request = ShardCalls.request(
                OperationType.OPERATION_TYPE_GET, get, OperationRequest.Target.key(Operations.token(key)), timeout);
        return calls.call(
                        request,
                        (reply, shard) -> Map.entry(
                                reply,
                                io.ringkv.rpc.GetResult.parseFrom(reply.getBody())
                                        .getEntry()))
                .thenCompose(read -> expiryOf(read.getKey(), read.getValue()));
    }

    private CompletableFuture<Optional<KeyExpiry>> expiryOf(Reply reply, Entry entry) {
        if (reply.getCode() == ErrorCode.KEY_NOT_FOUND.number()) {
            return Calls.done(Optional.empty());
        }
        if (entry.getLease().isEmpty()) {
            Duration left = Duration.ofMillis(Math.max(0, entry.getExpiresAt() - reply.getNumber()));
            return Calls.done(Optional.of(new KeyExpiry(
                    entry.getExpiresAt() == 0 ? Optional.empty() : Optional.of(left),
                    Optional.empty(),
                    Optional.of(entry.getExpiresAt())
                            .filter(ExpiryTime::isWallClock)
                            .map(ExpiryTime::epochMillis)
                            .map(Instant::ofEpochMilli))));
        }
        LeaseId id = LeaseId.of(entry.getLease());
        return find(id).thenApply(lease -> Optional.of(new KeyExpiry(
                Optional.of(lease.map(LeaseStatus::remaining).orElse(Duration.ZERO)),
                Optional.of(id),
                Optional.empty())));
    }
}
