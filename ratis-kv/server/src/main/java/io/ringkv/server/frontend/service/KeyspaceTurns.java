package io.ringkv.server.frontend.service;

import io.netty.channel.EventLoopGroup;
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
 * Makes the requests of keyspaces wait as the server's {@link FairShares} decide. An etcd port sees only its own clients, whereas the
 * keyspaces of a shard meet here, whichever nodes their clients use. Thread-safe.
 */
final class KeyspaceTurns {
    private static final Logger LOG = LoggerFactory.getLogger(KeyspaceTurns.class);

    private final EventLoopGroup loops;
    private final FrontendContext context;
    private final FairShares shares;

    KeyspaceTurns(EventLoopGroup loops, FrontendContext context) {
        this.loops = loops;
        this.context = context;
        this.shares = new FairShares(
                context.clock().nanos(), name -> LOG.info("event=keyspace-slowed keyspace={} by=shard", name));
    }

    /** Starts a request now or later on this event loop, or says why not. */
    @Nullable
    Refusal start(Exchange exchange, OperationBody body, Runnable start) {
        Work work = Work.of(body.parsed() == null ? null : body.parsed().message());
        if (work == null) {
            start.run();
            return null;
        }
        long now = context.clock().nanos();
        long waitNanos = shares.admit(work, exchange.deadlineNanos() - now, now);
        if (waitNanos == FairShares.REFUSED) {
            return Refusal.busy(
                    ErrorCode.OVERLOADED,
                    "The keyspace " + work.keyspace() + " exceeds its share of the server",
                    context.settings().retryAfterMillis());
        }
        exchange.belongsTo(
                work.keyspace(),
                (reply, answeredNanos) -> shares.finished(
                        work, reply.bodySize(), Math.max(0, answeredNanos - now - waitNanos), answeredNanos));
        if (waitNanos == 0) {
            start.run();
        } else {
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
