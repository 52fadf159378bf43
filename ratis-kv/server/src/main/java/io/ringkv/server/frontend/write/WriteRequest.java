package io.ringkv.server.frontend.write;

import com.google.protobuf.ByteString;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.server.batch.PendingWrite;
import io.ringkv.server.batch.ReplyTarget;
import io.ringkv.server.batch.ShardBatcher;
import io.ringkv.server.batch.WriteOperation;
import io.ringkv.server.frontend.Exchange;
import io.ringkv.server.frontend.FrontendContext;
import io.ringkv.server.frontend.ReplySink;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.lock.Claims;
import io.ringkv.server.lock.KeyLockQueue;
import io.ringkv.server.lock.LockSet;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shardlog.proto.RejectOp;
import io.ringkv.store.engine.EntryTimes;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An admitted client write on its way through the lease check and the lock queue to the batcher. One thread handles it
 * at a time.
 *
 * <p>Invariant: a write with a sequence number gets a final answer only from the log. The leader cannot know whether an
 * earlier attempt was applied, so it logs a rejection in place of a write that it refuses for good.
 */
public final class WriteRequest {
    static final Refusal STILL_LOCKED =
            Refusal.of(ErrorCode.LOCKED, "Other requests have a key of this one, or are ahead of it in the queue");

    private final Exchange exchange;
    private final WriteOperation operation;
    private final OperationBody body;
    private final ShardBatcher batcher;
    private final FrontendContext context;
    private final Claims claims;
    private final KeyLockQueue locks;
    private final LeaseCheck leases;

    public WriteRequest(
            Exchange exchange,
            WriteOperation operation,
            OperationBody body,
            ShardBatcher batcher,
            LeaseCheck leases,
            FrontendContext context) {
        this.leases = leases;
        this.exchange = exchange;
        this.operation = operation;
        this.body = body;
        this.batcher = batcher;
        this.context = context;
        this.claims = context.locks().claimsOf(batcher.replica());
        this.locks = claims.queue();
    }

    /** Takes over the write: it will be answered. */
    public void start() {
        if (!RequestKeys.usesKeys(body)) {
            batcher.offer(new Proposal(operation, () -> {}));
            return;
        }
        checkLeases(this::propose, () -> {});
    }

    private void checkLeases(Runnable ifValid, Runnable ifRefused) {
        MessageBody parsed = body.parsed();
        CompletableFuture<ErrorCode> checked =
                parsed == null ? null : leases.start(parsed, batcher.replica().reader());
        if (checked == null) {
            ifValid.run();
            return;
        }
        var unused = checked.whenComplete((code, failure) -> {
            if (failure != null) {
                ifRefused.run();
                refuseNow(Refusal.of(
                        ErrorCode.UNAVAILABLE,
                        "The server cannot check the lease of the write: "
                                + Futures.cause(failure).getMessage()));
            } else if (code != ErrorCode.OK) {
                ifRefused.run();
                reject(code);
            } else {
                ifValid.run();
            }
        });
    }

    private void propose() {
        if (locks.beginUncontended()) {
            batcher.offer(new Proposal(operation, locks::endUncontended));
            return;
        }
        LockSet keys = RequestKeys.of(body, operation.type() == Opcode.PREPARE, exchange.user());
        KeyLockQueue.Place place = locks.tryPass(keys, isCommit() ? claims.find(claim()) : null);
        if (place != null) {
            batcher.offer(new Proposal(operation, place::leave));
        } else if (mayWait()) {
            awaitTurn();
        } else {
            reject(ErrorCode.TXN_CONFLICT);
        }
    }

    /** A request that may hold locks never waits, so no wait is part of a cycle. */
    private boolean mayWait() {
        return !RequestKeys.isOptimistic(operation.type(), body);
    }

    /** Whether it is the TXN or PREPARE of a transaction that may have a claim. */
    private boolean isCommit() {
        return !mayWait() || (operation.type() == Opcode.TXN && !cannotClaim());
    }

    private void awaitTurn() {
        // Otherwise the write could wait for its own claim.
        claims.release(exchange.claim());
        KeyLockQueue.Place place = locks.join(
                RequestKeys.of(body, false, exchange.user()),
                exchange.sink(),
                exchange.request().heldBytes(),
                () -> exchange.giveUpNanos() - context.clock().nanos() <= 0
                        || !exchange.sink().isOpen()
                        || !batcher.replica().serving());
        place.onTurn(granted -> {
            if (granted) {
                // A lease may have ended during the wait.
                checkLeases(() -> batcher.offer(new Proposal(operation, place::leave)), place::leave);
            } else {
                refuseNow(STILL_LOCKED);
            }
        });
    }

    private void reject(ErrorCode code) {
        if (!operation.type().isWrite()) {
            commitEnded(OperationOutcome.of(code));
            refuseNow(Refusal.of(code, code.meaning()));
            return;
        }
        RejectOp.Builder rejection = RejectOp.newBuilder().setCode(code.number());
        if (operation.type() == Opcode.IDEMPOTENT) {
            rejection.setIdempotent(
                    ByteString.copyFrom(operation.frame(), operation.bodyOffset(), operation.bodyLength()));
        }
        batcher.offer(new Proposal(
                operation.replacedBy(Opcode.REJECT, rejection.build().toByteArray()), () -> {}));
    }

    private void refuseNow(Refusal refusal) {
        exchange.answer(EncodedReply.of(refusal), context.clock().nanos());
        exchange.sink().flush();
    }

    /** Whether the client will not claim the keys after a conflict. */
    private boolean cannotClaim() {
        return exchange.request().claim == 0;
    }

    private Claims.Id claim() {
        return cannotClaim()
                ? new Claims.Id(exchange.sink().client(), RequestKeys.fingerprint(body))
                : exchange.claim();
    }

    /** Updates the queue when a TXN or PREPARE has its outcome. */
    private void commitEnded(OperationOutcome outcome) {
        ErrorCode code = outcome.code();
        ReplySink sink = exchange.sink();
        if (code == ErrorCode.OK && Objects.requireNonNull(body.parsed()).message() instanceof PrepareOp prepare) {
            NanoClock clock = context.clock();
            long now = clock.nanos();
            long until = now
                    + TimeUnit.MILLISECONDS.toNanos(RequestKeys.partHoldMillis(
                            prepare,
                            exchange.request().holdMillis,
                            TimeUnit.NANOSECONDS.toMillis(exchange.deadlineNanos() - now)));
            locks.prepared(prepare.getId(), () -> sink.isAlive() && until - clock.nanos() > 0);
        }
        // After a hold, the client claims the keys itself.
        if (code == ErrorCode.TXN_CONFLICT && cannotClaim() && outcome.number() != TxnMessages.HELD) {
            claims.conflicted(
                    claim(),
                    RequestKeys.of(body, true, exchange.user()),
                    exchange.request().heldBytes(),
                    sink::isAlive);
        } else {
            claims.release(claim());
            if (operation.type() == Opcode.TXN) {
                claims.decided(claim());
            }
        }
    }

    /** One pass through the batcher. */
    private final class Proposal extends PendingWrite {
        private final Runnable leaveQueue;

        Proposal(WriteOperation logged, Runnable leaveQueue) {
            super(logged, exchange.deadlineNanos());
            this.leaveQueue = leaveQueue;
        }

        @Override
        protected Object client() {
            return exchange.sink().client();
        }

        @Override
        protected void proposed(long nowNanos) {
            exchange.times().proposed(nowNanos);
        }

        @Override
        protected void applied(EntryTimes times) {
            exchange.times().applied(times);
        }

        @Override
        protected Object lane() {
            return exchange.lane();
        }

        @Override
        protected boolean isCancelled() {
            // A client that is still there sends the write again on its next stream.
            return !exchange.sink().isOpen();
        }

        @Override
        protected ReplyTarget replyTarget() {
            return exchange.sink();
        }

        @Override
        protected void complete(OperationOutcome outcome, long revision) {
            leaveQueue.run();
            if (isCommit()) {
                commitEnded(outcome);
            }
            if (mayWait() && outcome.code() == ErrorCode.LOCKED && RequestKeys.usesKeys(body)) {
                awaitTurn();
                return;
            }
            DeletionAudit.record(exchange, body.parsed(), outcome);
            EncodedReply answer = EncodedReply.of(outcome);
            if (outcome.code() != ErrorCode.OK || outcome.revision() == 0) {
                answer.withRevisionSeen(revision);
            }
            if (outcome.code() != ErrorCode.OK && !exchange.sink().hasRoom()) {
                // The client is not reading. The record of a failed condition may be large, and duplicates omit it too.
                answer.dropOptionalBody();
            }
            exchange.answer(answer, context.clock().nanos());
        }

        @Override
        protected void refuse(ErrorCode code, boolean notAppended, @Nullable ServerId leader, String sentence) {
            leaveQueue.run();
            Refusal refusal = code.family() == ErrorFamily.OVERLOADED
                    ? Refusal.busy(code, sentence, context.settings().retryAfterMillis())
                    : Refusal.of(code, sentence).withLeader(leader);
            if (!notAppended) {
                DeletionAudit.record(exchange, body.parsed(), null);
            }
            Refusal complete = notAppended ? refusal : refusal.inDoubt();
            exchange.answer(
                    EncodedReply.of(context.records().withRecordIfNewer(complete, exchange.request())),
                    context.clock().nanos());
        }
    }
}
