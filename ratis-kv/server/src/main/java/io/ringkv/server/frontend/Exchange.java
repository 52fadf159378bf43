package io.ringkv.server.frontend;

import com.google.protobuf.ByteString;
import io.ringkv.auth.Caller;
import io.ringkv.auth.rules.Rights;
import io.ringkv.auth.rules.UserShare;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.OperationType;
import io.ringkv.server.frontend.access.RequestAccess;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.frontend.codec.RequestHeader;
import io.ringkv.server.lock.Claims;
import io.ringkv.server.lock.KeyLockQueue;
import io.ringkv.server.lock.KeyLockQueues;
import io.ringkv.server.lock.LockMode;
import io.ringkv.server.lock.LockSet;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.TransactionTable;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one request from its arrival to its reply.
 *
 * <p>A request is answered once. A second reply is dropped, because the client could match it to another request.
 */
public final class Exchange {
    private static final byte[] EMPTY_SCAN = LeaderRevisionClient.EMPTY_SCAN.toByteArray();
    private static final long CHECK_AGAIN_NANOS = 1_000_000_000;

    private final RequestHeader request;
    private final OperationType type;
    private final ReplySink sink;
    private final FrontendMetrics metrics;
    private final long arrivedNanos;
    private final RequestStages.Times times;
    private boolean answered;
    private boolean isLongPoll;
    private KeyLockQueue.@Nullable Place place;
    private boolean hasAwaitedClaim;
    private @Nullable Span queuedSpan;
    private @Nullable OperationBody read;
    private Rights rights = Rights.UNCHECKED;
    private @Nullable String keyspace;
    private @Nullable ObjLongConsumer<EncodedReply> onAnswer;

    public Exchange(
            RequestHeader request, OperationType type, ReplySink sink, FrontendMetrics metrics, long arrivedNanos) {
        this.request = request;
        this.type = type;
        this.sink = sink;
        this.metrics = metrics;
        this.arrivedNanos = arrivedNanos;
        this.times = metrics.stages().arrived(arrivedNanos);
    }

    public RequestHeader request() {
        return request;
    }

    public ReplySink sink() {
        return sink;
    }

    public OperationType type() {
        return type;
    }

    public RequestStages.Times times() {
        return times;
    }

    /** Marks a request that waits for a change on purpose, so that it does not count as slow. */
    public void markAsLongPoll() {
        isLongPoll = true;
    }

    /** Reading of the frontend's clock after which the client no longer waits for the reply. */
    public long deadlineNanos() {
        return arrivedNanos + request.budgetMillisOrDefault() * 1_000_000;
    }

    /** When a request stops waiting for its keys. That is before its deadline, so that the client learns the cause. */
    public long giveUpNanos() {
        return deadlineNanos() - (deadlineNanos() - arrivedNanos) / 10;
    }

    /** A read may wait for a revision or for a slow client, and must not outlive its right. */
    public void readAllowed(OperationBody body) {
        read = body;
    }

    public void allowedBy(Rights allowing) {
        rights = allowing;
    }

    /** Names the keyspace of the request. The counter gets the reply and its time. */
    public void belongsTo(String name, ObjLongConsumer<EncodedReply> counter) {
        keyspace = name;
        onAnswer = counter;
    }

    /**
     * Whose turn the request takes in a queue: that of its keyspace, because a port is one client for all of them, or
     * else its client's.
     */
    public Object lane() {
        return keyspace != null ? keyspace : sink.client();
    }

    /** The claim that the request names. */
    public Claims.Id claim() {
        return new Claims.Id(sink.client(), request.claim);
    }

    /** Returns true if the read was sent along with a claim, and then resumes it once that claim is granted or lost. */
    public boolean awaitsClaim(KeyLockQueues locks, ShardReplica replica, Runnable resume) {
        KeyLockQueue.Place claimed = request.claim == 0 || hasAwaitedClaim
                ? null
                : locks.claimsOf(replica).find(claim());
        hasAwaitedClaim = true;
        if (claimed != null) {
            claimed.onTurn(granted -> resume.run());
        }
        return claimed != null;
    }

    /**
     * Keeps later transactions from locking the keys of a read that has met a lock, until the read is answered. A read
     * of one key needs no such place, because it waits only for the first lock that it meets.
     */
    public void metLock(KeyLockQueue locks, TransactionTable.Lock lock) {
        OperationBody body = Objects.requireNonNull(read);
        ByteString locked = ByteString.copyFrom(InternalKey.userKey(lock.dataKey()));
        KeyLockQueue.Place earlier = place;
        boolean widens = queuedSpan != null && !queuedSpan.contains(locked);
        if ((earlier != null && !widens) || body.parsed() != null || body.keyCount() == 1) {
            return;
        }
        Map<ByteString, LockMode> keys = new HashMap<>();
        keys.put(locked, LockMode.READ);
        body.keys().forEach(key -> keys.put(ByteString.copyFrom(key), LockMode.READ));
        // The page of a hash tag waits for every lock in it.
        // It first asks only for the keys up to the lock, which leaves the tail of a queue free.
        Span scanned = body.scan().range().span();
        if (scanned.hasOneToken()) {
            queuedSpan = widens ? scanned : scanned.through(locked, body.scan().reverse());
        }
        place = locks.join(
                new LockSet(keys, queuedSpan != null ? Map.of(queuedSpan, LockMode.READ) : Map.of(), user()),
                sink,
                request.heldBytes(),
                () -> !sink.isAlive() || !sink.hasRoom());
        if (earlier != null) {
            earlier.leave();
        }
    }

    /** Whether the read has a place in the lock queue. */
    public boolean isQueued() {
        return place != null;
    }

    /** The user whose share of a limit the request takes; null if no share applies. */
    public @Nullable String user() {
        return UserShare.appliesTo(rights) ? rights.user() : null;
    }

    /** The rights with which it was admitted. */
    public Rights rights() {
        return rights;
    }

    private EncodedReply ifStillAllowed(EncodedReply answer, OperationBody body) {
        try {
            Caller caller = sink.caller();
            RequestAccess.check(caller, RequestAccess.signIn(caller, type, request), type, request, body);
            return answer;
        } catch (RingKvException e) {
            return EncodedReply.of(Refusal.of(e));
        }
    }

    /** Hands the answer to the sink, which is still to be flushed. */
    public void answer(EncodedReply result, long nowNanos) {
        synchronized (this) {
            if (answered) {
                return;
            }
            answered = true;
        }
        if (place != null) {
            place.leave();
        }
        OperationBody body = read;
        EncodedReply answer =
                body != null && nowNanos - arrivedNanos > CHECK_AGAIN_NANOS ? ifStillAllowed(result, body) : result;
        ErrorCode code = answer.code();
        if (!asksForRevision()) {
            metrics.answered(type, code.family(), nowNanos - arrivedNanos);
            if (!isLongPoll) {
                metrics.stages().answered(times, nowNanos, type, request.shard, code);
            }
        }
        if (onAnswer != null) {
            onAnswer.accept(answer, nowNanos);
        }
        sink.send(request, answer);
    }

    /** Followers do that all the time; counted as requests, it would make an idle cluster look busy. */
    private boolean asksForRevision() {
        return type == OperationType.OPERATION_TYPE_SCAN
                && request.bodyLength == EMPTY_SCAN.length
                && Arrays.equals(
                        request.frame,
                        request.bodyOffset,
                        request.bodyOffset + request.bodyLength,
                        EMPTY_SCAN,
                        0,
                        EMPTY_SCAN.length);
    }
}
