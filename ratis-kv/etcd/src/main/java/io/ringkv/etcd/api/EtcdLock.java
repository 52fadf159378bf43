package io.ringkv.etcd.api;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.Compare;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.LeaseGrantRequest;
import com.ibm.etcd.api.LockRequest;
import com.ibm.etcd.api.LockResponse;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RangeRequest.SortOrder;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.RequestOp;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.UnlockRequest;
import com.ibm.etcd.api.UnlockResponse;
import io.grpc.Status;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.keyspace.Subscriber;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceChange;
import io.ringkv.rpc.etcd.Candidate;
import io.ringkv.rpc.etcd.ElectionReply;
import io.ringkv.rpc.etcd.LeaderReply;
import io.ringkv.rpc.etcd.Mandate;
import io.ringkv.rpc.etcd.Proclamation;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * etcd's Lock and Election services, for one name. They follow the recipe that etcd's clients run by themselves, so
 * both kinds of users exclude each other: each creates the key {@code NAME/LEASE}, and the key with the lowest create
 * revision holds the lock.
 */
final class EtcdLock {
    private static final LeaseGrantRequest DEFAULT_LEASE =
            LeaseGrantRequest.newBuilder().setTTL(60).build();

    private final EtcdCall call;
    private final ByteString name;
    private final KeySpan keys;

    /**
     * Whether a failed call may delete its key. False if the key existed before and is first in the queue, because an
     * earlier call with the same lease may hold the lock through it.
     */
    private boolean mayWithdraw;

    /** The revision at which this call has put its key. */
    private long written;

    private EtcdLock(EtcdCall call, ByteString name) {
        this.call = call;
        this.name = name;
        this.keys = KeyspaceMessages.span(
                name.concat(ByteString.copyFromUtf8("/")), name.concat(ByteString.copyFromUtf8("0")));
        call.access().requireRead(keys);
    }

    static CompletableFuture<LockResponse> lock(EtcdCall call, LockRequest request) {
        return new EtcdLock(call, request.getName())
                .enter(request.getLease(), ByteString.EMPTY)
                .thenApply(won -> LockResponse.newBuilder()
                        .setHeader(won.getHeader())
                        .setKey(won.getLeader().getKey())
                        .build());
    }

    static CompletableFuture<UnlockResponse> unlock(EtcdCall call, UnlockRequest request) {
        return KvMethods.delete(
                        RangeResults.whole(call),
                        DeleteRangeRequest.newBuilder().setKey(request.getKey()).build())
                .thenApply(deleted -> UnlockResponse.newBuilder()
                        .setHeader(deleted.getHeader())
                        .build());
    }

    static CompletableFuture<ElectionReply> campaign(EtcdCall call, Candidate candidate) {
        EtcdLock queue = new EtcdLock(call, candidate.getName());
        // As in etcd, the header names the candidate's own write, and not the revision at which it has won.
        return queue.enter(candidate.getLease(), candidate.getValue())
                .thenApply(won ->
                        won.toBuilder().setHeader(call.header(queue.written)).build());
    }

    /** Like {@link #join}, and grants a lease first if the caller names none. */
    private CompletableFuture<ElectionReply> enter(long lease, ByteString value) {
        return lease != 0
                ? join(lease, value)
                : LeaseMethods.grant(call, DEFAULT_LEASE).thenCompose(granted -> join(granted.getID(), value));
    }

    static CompletableFuture<ElectionReply> proclaim(EtcdCall call, Proclamation request) {
        return KvMethods.txn(
                        RangeResults.whole(call),
                        ifHeld(mandateOf(request), put(request.getLeader(), request.getValue()))
                                .build())
                .thenApply(txn -> {
                    require(txn.getSucceeded(), "election: not leader");
                    return ElectionReply.newBuilder().setHeader(txn.getHeader()).build();
                });
    }

    static CompletableFuture<ElectionReply> resign(EtcdCall call, Proclamation request) {

        return KvMethods.txn(
                        RangeResults.whole(call),
                        ifHeld(mandateOf(request), delete(request.getLeader().getKey()))
                                .build())
                .thenApply(txn ->
                        ElectionReply.newBuilder().setHeader(txn.getHeader()).build());
    }

    static CompletableFuture<LeaderReply> leader(EtcdCall call, Candidate request) {
        return RangeMethods.range(
                        RangeResults.whole(call), new EtcdLock(call, request.getName()).first(SortOrder.ASCEND, 0))
                .thenApply(first -> {
                    require(first.getKvsCount() > 0, "election: no leader");
                    return LeaderReply.newBuilder()
                            .setHeader(first.getHeader())
                            .setKv(first.getKvs(0))
                            .build();
                });
    }

    static EtcdCall.Handler observe(EtcdCall call) {
        return request -> {
            EtcdLock queue = new EtcdLock(call, ((Candidate) request).getName());
            CompletableFuture<Boolean> ended = new CompletableFuture<>();
            queue.observeNextLeader(ended);
            return ended;
        };
    }

    private static Mandate mandateOf(Proclamation request) {
        require(request.hasLeader(), "\"leader\" field must be provided");
        return request.getLeader();
    }

    private static void require(boolean condition, String error) {
        if (!condition) {
            throw Status.UNKNOWN.withDescription(error).asRuntimeException();
        }
    }

    private static TxnRequest.Builder ifHeld(Mandate mandate, RequestOp.Builder operation) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(mandate.getKey())
                        .setTarget(Compare.CompareTarget.CREATE)
                        .setCreateRevision(mandate.getRev()))
                .addSuccess(operation);
    }

    private static RequestOp.Builder delete(ByteString key) {
        return RequestOp.newBuilder()
                .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key));
    }

    private static RequestOp.Builder put(Mandate mandate, ByteString value) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder()
                        .setKey(mandate.getKey())
                        .setLease(mandate.getLease())
                        .setValue(value));
    }

    /**
     * Puts the caller's key into the queue, and waits until it is first. If the key exists, it is put again: that keeps
     * its place and changes its mod revision, so an earlier call that ends late can no longer delete it.
     */
    private CompletableFuture<ElectionReply> join(long lease, ByteString value) {
        Mandate absent = Mandate.newBuilder()
                .setName(name)
                .setLease(lease)
                .setKey(keys.getStart().concat(ByteString.copyFromUtf8(Long.toString(lease, 16))))
                .build();
        RangeRequest own = RangeRequest.newBuilder().setKey(absent.getKey()).build();
        TxnRequest entering = ifHeld(absent, put(absent, value))
                .addFailure(RequestOp.newBuilder().setRequestRange(own))
                .addFailure(put(absent, value))
                .build();
        return KvMethods.txn(RangeResults.whole(call), entering).thenCompose(txn -> {
            mayWithdraw = txn.getSucceeded();
            written = txn.getHeader().getRevision();
            long created = txn.getSucceeded()
                    ? written
                    : txn.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
            return awaitTurn(created)
                    .thenCompose(turn -> read(own))
                    .thenApply(found -> {
                        require(
                                found.getKvsCount() > 0 && found.getKvs(0).getCreateRevision() == created,
                                "mutex: session is expired");
                        return ElectionReply.newBuilder()
                                .setHeader(found.getHeader())
                                .setLeader(absent.toBuilder().setRev(created))
                                .build();
                    })
                    .exceptionallyCompose(failure -> withdraw(own.getKey(), written)
                            .thenCompose(left -> CompletableFuture.failedFuture(failure)));
        });
    }

    private CompletableFuture<?> withdraw(ByteString key, long modRevision) {
        TxnRequest deletion = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.MOD)
                        .setModRevision(modRevision))
                .addSuccess(delete(key))
                .build();
        return mayWithdraw
                ? retrying(() -> KvMethods.txn(RangeResults.whole(call), deletion), () -> true)
                : CompletableFuture.allOf();
    }

    private CompletableFuture<RangeResponse> read(RangeRequest range) {
        return retrying(
                () -> {
                    call.dropAll();
                    return RangeMethods.range(RangeResults.whole(call), range);
                },
                () -> !call.hasEnded());
    }

    /**
     * Repeats an attempt every second while it fails temporarily, as during an election. Giving up could leave a key
     * behind, which would block the queue until its lease ends.
     */
    private <T> CompletableFuture<T> retrying(Supplier<CompletableFuture<T>> attempt, BooleanSupplier isWanted) {
        return attempt.get()
                .exceptionallyCompose(failure -> EtcdError.isTemporary(failure) && isWanted.getAsBoolean()
                        ? pause().thenCompose(paused -> retrying(attempt, isWanted))
                        : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<Boolean> pause() {
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        var unused = call.keyspace().hub().loop().schedule(() -> over.complete(true), 1, TimeUnit.SECONDS);
        return over;
    }

    /**
     * Builds the request for the oldest or newest key of the queue that was created up to a revision; 0 for any
     * revision.
     */
    private RangeRequest first(SortOrder order, long createdUpTo) {
        return RangeRequest.newBuilder()
                .setKey(keys.getStart())
                .setRangeEnd(keys.getEnd())
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setSortOrder(order)
                .setMaxCreateRevision(createdUpTo)
                .setLimit(1)
                .build();
    }

    /**
     * Completes when the queue has no older key. It watches only the key just ahead, so that a release wakes one
     * waiter.
     */
    private CompletableFuture<Boolean> awaitTurn(long createRevision) {
        return read(first(SortOrder.DESCEND, createRevision - 1)).thenCompose(ahead -> {
            if (ahead.getKvsCount() == 0) {
                return CompletableFuture.completedFuture(true);
            }
            mayWithdraw = true;
            return follow(ahead, change -> change.getVersion() == 0).thenCompose(gone -> awaitTurn(createRevision));
        });
    }

    private void observeNextLeader(CompletableFuture<Boolean> ended) {
        var unused = read(first(SortOrder.ASCEND, 0))
                .thenCompose(this::observeTerm)
                .thenRun(() -> observeNextLeader(ended))
                .exceptionally(failure -> {
                    ended.completeExceptionally(failure);
                    return null;
                });
    }

    /**
     * Announces the leader that a read has found, or else the first to come, and its proclamations until it has gone.
     */
    private CompletableFuture<Boolean> observeTerm(RangeResponse first) {
        ByteString[] leader = {
            first.getKvsCount() == 0 ? ByteString.EMPTY : first.getKvs(0).getKey()
        };
        first.getKvsList().forEach(found -> announce(found, first.getHeader().getRevision()));
        return follow(first, change -> {
            leader[0] = leader[0].isEmpty() ? change.getKey() : leader[0];
            boolean isLeader = change.getKey().equals(leader[0]);
            if (isLeader && change.getVersion() > 0) {
                announce(RangeReader.keyValueOf(change), change.getModRevision());
            }
            return isLeader && change.getVersion() == 0;
        });
    }

    private void announce(KeyValue leader, long revision) {
        call.access().requireRead(keys);
        call.send(LeaderReply.newBuilder()
                .setHeader(call.header(revision))
                .setKv(leader)
                .build());
    }

    /**
     * Follows the key that a read has found, or else all keys, until a change passes the test or the history is gone.
     */
    private CompletableFuture<Boolean> follow(RangeResponse found, Predicate<Entry> isLast) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        KeySpan span = found.getKvsCount() == 0
                ? keys
                : KeyspaceMessages.span(found.getKvs(0).getKey(), ByteString.EMPTY);
        Subscriber subscriber = new Subscriber(span, false, found.getHeader().getRevision()) {
            @Override
            protected boolean isReady() {
                return call.isReady();
            }

            @Override
            protected boolean accept(List<KeyspaceChange> changes, long through) {
                try {
                    if (changes.stream().map(KeyspaceChange::getEntry).anyMatch(isLast)) {
                        done.complete(true);
                    }
                } catch (RuntimeException denied) {
                    done.completeExceptionally(denied);
                }
                return true;
            }

            @Override
            protected void failed(Throwable failure) {
                if (Futures.hasCode(failure, ErrorCode.HISTORY_GONE)) {
                    done.complete(true);
                } else if (!EtcdError.isTemporary(failure)) {
                    done.completeExceptionally(failure);
                }
            }
        };
        Runnable cancel = () -> done.completeExceptionally(Status.CANCELLED.asRuntimeException());
        call.endListeners().add(cancel);
        call.keyspace().hub().add(subscriber);
        if (call.hasEnded()) {
            cancel.run();
        }
        return done.whenComplete((reached, failure) -> {
            call.endListeners().remove(cancel);
            call.keyspace().hub().remove(subscriber);
        });
    }
}
