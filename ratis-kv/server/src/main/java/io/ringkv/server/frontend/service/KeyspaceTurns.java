package io.ringkv.server.frontend.service;

import com.google.protobuf.Message;
import io.netty.channel.EventLoopGroup;
import io.ringkv.admission.Admission;
import io.ringkv.admission.WaitReason;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.fairness.FairShares;
import io.ringkv.fairness.Work;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.server.frontend.Exchange;
import io.ringkv.server.frontend.FrontendContext;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.Refusal;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the requests of keyspaces wait as the {@linkplain Admission#atShards shares at the shards} decide. Thread-safe.
 */
final class KeyspaceTurns {
    private static final Logger LOG = LoggerFactory.getLogger(KeyspaceTurns.class);

    private final EventLoopGroup loops;
    private final FrontendContext context;
    private final Admission admission;
    private final FairShares shares;

    KeyspaceTurns(EventLoopGroup loops, FrontendContext context, Admission admission) {
        this.loops = loops;
        this.context = context;
        this.admission = admission;
        this.shares = admission.atShards();
    }

    /** Starts a request now or later on this event loop, or says why not. */
    @Nullable
    Refusal start(Exchange exchange, OperationBody body, Runnable start) {
        Message operation = body.parsed() == null ? null : body.parsed().message();
        Work work = Work.of(operation);
        if (work == null || work.kind().isExempt()) {
            start.run();
            return null;
        }
        long now = context.clock().nanos();
        long waitNanos = shares.admit(work, exchange.deadlineNanos() - now, now);
        if (waitNanos == FairShares.REFUSED) {
            admission.refused(work.keyspace(), WaitReason.SHARD);
            return Refusal.busy(
                    ErrorCode.OVERLOADED,
                    WaitReason.SHARD.refusal(),
                    context.settings().retryAfterMillis());
        }
        long txnCost = Work.costOfTxnIn(operation);
        exchange.belongsTo(
                work.keyspace(),
                (reply, answeredNanos) -> shares.finished(
                        work, txnCost + reply.bodySize(), Math.max(0, answeredNanos - now - waitNanos), answeredNanos));
        if (waitNanos == 0) {
            start.run();
        } else {
            admission.waited(work.keyspace(), WaitReason.SHARD, waitNanos);
            exchange.times().slowed(waitNanos);
            var unused = EventLoops.running(loops)
                    .schedule(() -> startLate(exchange, start), waitNanos, TimeUnit.NANOSECONDS);
        }
        return null;
    }

    private void startLate(Exchange exchange, Runnable start) {
        try {
            start.run();
        } catch (RuntimeException e) {
            exchange.answer(
                    EncodedReply.of(unexpected(exchange, e)), context.clock().nanos());
            exchange.sink().flush();
        }
    }

    /** The error may have happened after the request was passed on, so its outcome is unknown. */
    static Refusal unexpected(Exchange exchange, RuntimeException error) {
        LOG.error("event=request-failed op={} shard={}", exchange.type(), exchange.request().shard, error);
        return Refusal.of(ErrorCode.INTERNAL, "The server hit an unexpected error")
                .inDoubt();
    }
}
