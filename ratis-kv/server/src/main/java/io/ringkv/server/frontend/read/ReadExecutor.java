package io.ringkv.server.frontend.read;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.Consistency;
import io.ringkv.rpc.OperationType;
import io.ringkv.server.barrier.ReadBarrier;
import io.ringkv.server.engine.EngineClosedException;
import io.ringkv.server.engine.ShardReader;
import io.ringkv.server.frontend.Exchange;
import io.ringkv.server.frontend.FrontendContext;
import io.ringkv.server.frontend.Refusal;
import io.ringkv.server.frontend.ReplySink;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.server.shard.ShardMeta;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes reads once their requested consistency allows it.
 *
 * <ul>
 *   <li>Linearizable: after the {@link ReadBarrier} has confirmed the leader.
 *   <li>Session: as soon as the replica has applied the revision named, leader or not.
 *   <li>Stale: at once, on any replica.
 * </ul>
 *
 * <p>Small reads run on the event loop that received the confirmation; scans and reads of many keys on a thread of
 * their own, so that they do not hold up the others. While a client is not reading its results, no further read is
 * executed for it.
 *
 * <p>A read may be executed later than it was confirmed: what it then sees is at least what was committed before it
 * began, and all of it is committed.
 */
public final class ReadExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(ReadExecutor.class);

    /** Reads of more keys leave the event loop. */
    private static final int LIGHT_KEYS = 64;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final FrontendContext context;
    private final ReadBarrier barrier;
    private final RevisionWaits revisionWaits;
    private final HeavyReadQueue heavyReads;
    private final Freshness freshness;

    public ReadExecutor(
            FrontendContext context,
            ReadBarrier barrier,
            RevisionWaits revisionWaits,
            HeavyReadQueue heavyReads,
            Freshness freshness) {
        this.context = context;
        this.barrier = barrier;
        this.revisionWaits = revisionWaits;
        this.heavyReads = heavyReads;
        this.freshness = freshness;
    }

    /** Takes over a read that was checked: it will be answered. */
    public void start(Exchange exchange, ShardReplica replica, OperationBody body) {
        ReadRequest read = new ReadRequest(exchange, replica, body, this);
        switch (exchange.request().consistency) {
            case Consistency.CONSISTENCY_LINEARIZABLE_VALUE -> barrier.confirm(replica, read);
            case Consistency.CONSISTENCY_SESSION_VALUE -> revisionWaits.await(read);
            default -> run(read);
        }
    }

    /** Carries a read out now, or as soon as its client has room for the result. */
    void run(ReadRequest read) {
        if (isRefusedAsLate(read)) {
            return;
        }
        if (!read.exchange().sink().hasRoom()) {
            awaitRoom(read);
        } else if (isHeavy(read)) {
            runElsewhere(read);
        } else {
            answer(read);
        }
    }

    /** Rejects a read whose client is no longer waiting. */
    private boolean isRefusedAsLate(ReadRequest read) {
        Exchange exchange = read.exchange();
        if (!exchange.sink().isOpen()) {
            refuse(read, Refusal.of(ErrorCode.CONNECTION_LOST, "The stream of the request is closed"));
            return true;
        }
        if (exchange.deadlineNanos() - context.clock().nanos() <= 0) {
            refuse(read, deadlinePassed());
            return true;
        }
        return false;
    }

    /** Answers a read that is not carried out. */
    void refuse(ReadRequest read, Refusal refusal) {
        Exchange exchange = read.exchange();
        Refusal explained = context.quorum().explain(refusal, read.replica());
        Refusal complete = context.records().withRecordIfNewer(explained, exchange.request());
        exchange.answer(EncodedReply.of(complete), context.clock().nanos());
        exchange.sink().flush();
    }

    /** The rejection of a read when too many are waiting for confirmation. */
    Refusal tooMany(ErrorCode code) {
        String sentence = "Too many reads are waiting for confirmation on this server";
        return Refusal.busy(code, sentence, context.settings().retryAfterMillis());
    }

    static Refusal deadlinePassed() {
        return Refusal.of(
                ErrorCode.DEADLINE_EXCEEDED_NOT_APPLIED, "The request's deadline passed before the read was executed");
    }

    /** The rejection of a read on a replica that has no open state, because it is starting or has failed. */
    public static Refusal notServing(ShardReplica replica) {
        ErrorCode code = replica.division().running() ? ErrorCode.REPLICA_FAILED : ErrorCode.STARTING;
        return Refusal.of(code, "The replica of shard " + replica.shard() + " on this server is not serving");
    }

    private void awaitRoom(ReadRequest read) {
        if (!read.exchange().sink().whenRoom(() -> run(read))) {
            refuse(read, context.noMemoryForResults());
        }
    }

    private void runElsewhere(ReadRequest read) {
        ReplySink sink = read.exchange().sink();
        boolean taken = heavyReads.offer(sink.client(), () -> {
            // It may have waited for long.
            if (isRefusedAsLate(read)) {
                return;
            }
            if (sink.hasRoom()) {
                answer(read);
            } else {
                awaitRoom(read);
            }
        });
        if (!taken) {
            refuse(
                    read,
                    Refusal.busy(
                            ErrorCode.TOO_MANY_SCANS,
                            "Too many scans and large multi-gets are queued on this server, for this client or in total",
                            context.settings().retryAfterMillis()));
        }
    }

    private void answer(ReadRequest read) {
        Exchange exchange = read.exchange();
        EncodedReply answer;
        try {
            ShardReader reader = read.reader();
            boolean stale = exchange.request().consistency == Consistency.CONSISTENCY_STALE_VALUE;
            // Get the bound before reading: the read then sees this state or a later one.
            OptionalLong freshAt = stale ? freshAtNanos(read.replica(), reader) : OptionalLong.empty();
            answer = StoreRead.answer(exchange.type(), read.body(), reader, context.records());
            if (freshAt.isPresent()) {
                answer = answer.withStaleness(millisSince(freshAt.getAsLong()));
            }
        } catch (EngineClosedException e) {
            answer = EncodedReply.of(notServing(read.replica()));
        } catch (RuntimeException e) {
            LOG.error(
                    "event=read-failed op={} shard={}",
                    exchange.type(),
                    read.replica().shard(),
                    e);
            answer = EncodedReply.of(Refusal.of(ErrorCode.INTERNAL, "The read hit an unexpected error"));
        }
        exchange.answer(answer, context.clock().nanos());
        exchange.sink().flush();
    }

    private OptionalLong freshAtNanos(ShardReplica replica, ShardReader reader) {
        ShardMeta meta = reader.meta();
        return meta == null ? OptionalLong.empty() : freshness.freshAtNanos(replica, meta.revision());
    }

    /** Rounded up, because it is an upper bound and 0 means unknown. */
    private long millisSince(long nanos) {
        return (context.clock().nanos() - nanos) / NANOS_PER_MILLI + 1;
    }

    /**
     * Every non-empty scan is heavy: it may have to skip the remains of millions of deleted keys before its first
     * entry.
     */
    private static boolean isHeavy(ReadRequest read) {
        return read.exchange().type() == OperationType.OPERATION_TYPE_SCAN
                ? !read.body().scan().empty()
                : read.body().keyCount() > LIGHT_KEYS;
    }
}
