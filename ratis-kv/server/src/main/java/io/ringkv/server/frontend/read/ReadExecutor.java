package io.ringkv.server.frontend.read;

import io.ringkv.admission.CpuPressure;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.id.ServerId;
import io.ringkv.rpc.Consistency;
import io.ringkv.rpc.CountOp;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.server.barrier.ReadBarrier;
import io.ringkv.server.frontend.Exchange;
import io.ringkv.server.frontend.FrontendContext;
import io.ringkv.server.frontend.ReplySink;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.read.KeyLockedException;
import io.ringkv.store.read.ShardReader;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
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
 * <p>The thread that releases a read, usually an event loop, must not wait for the disk. It answers small reads whose
 * records are on the heap or in the page cache, and passes all others to a {@link ReadQueue}. While a client is not
 * reading its results, no further read is executed for it.
 *
 * <p>A read may be executed later than it was confirmed: what it then sees is at least what was committed before it
 * began, and all of it is committed.
 */
public final class ReadExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(ReadExecutor.class);

    /** Reads of more keys are queued like scans. */
    private static final int LIGHT_KEYS = 64;

    /** Maximum number of queued scans and large multi-gets of all clients. */
    private static final int HEAVY_QUEUED_MAX = 256;

    /** Each thread may exceed the memory budget for results by one result that is smaller than this. */
    private static final int LARGE_RESULT_BYTES = 16 * 1024;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final FrontendContext context;
    private final ReadBarrier barrier;
    private final ReadQueue lightReads;
    private final ReadQueue heavyReads;
    private final Freshness freshness;
    private final ParkedReads parked;
    private final CpuPressure pressure;
    private final BackgroundReads background;
    private final Object largeResults = new Object();

    /** @param loop runs a task after the current task of the caller's event loop */
    public ReadExecutor(
            FrontendContext context,
            ReadBarrier barrier,
            ReadThreads threads,
            Executor loop,
            Freshness freshness,
            CpuPressure pressure) {
        this.pressure = pressure;
        this.background = new BackgroundReads(pressure, context.clock(), threads.timer());
        this.context = context;
        this.barrier = barrier;
        // The memory budget for unanswered requests bounds this queue.
        this.lightReads = new ReadQueue(threads, threads.forGets(), Integer.MAX_VALUE, loop, context.clock());
        this.heavyReads = new ReadQueue(threads, threads.forScans(), HEAVY_QUEUED_MAX, loop, context.clock());
        this.freshness = freshness;
        this.parked = new ParkedReads(context.clock(), context.settings());
    }

    /** Takes over a read that was checked: it will be answered. */
    public void start(Exchange exchange, ShardReplica replica, OperationBody body) {
        ReadRequest read = new Read(exchange, replica, body);
        switch (exchange.request().consistency) {
            case Consistency.CONSISTENCY_LINEARIZABLE_VALUE -> barrier.confirm(replica, read);
            case Consistency.CONSISTENCY_SESSION_VALUE -> parked.awaitRevision(read);
            default -> run(read);
        }
    }

    /** Rejects the queued reads whose clients are no longer waiting. */
    public void sweep() {
        lightReads.sweep();
        heavyReads.sweep();
        parked.sweep();
    }

    /** Answers a read from memory or queues it, now or as soon as its client has room for the result. */
    private void run(ReadRequest read) {
        if (read.exchange().awaitsClaim(context.locks(), read.replica(), read::serve) || !isDue(read)) {
            return;
        }
        if (read.isBackground()) {
            background.queueInTurn(
                    read.backgroundReader(),
                    read.exchange().deadlineNanos(),
                    () -> (isHeavy(read) ? heavyReads : lightReads).offer(read));
            return;
        }
        if (read.watch() == null && !read.isProof()) {
            pressure.noteRequest();
        }
        if (isHeavy(read)) {
            heavyReads.offer(read);
            return;
        }
        EncodedReply answer = execute(read, true);
        if (answer == null) {
            lightReads.offer(read);
        } else if (!parked.park(read, answer)) {
            read.exchange().answer(answer, context.clock().nanos());
            read.replies().flush();
        }
    }

    /** Executes a queued read on a thread that may block. The queue flushes the reply. */
    private void runQueued(ReadRequest read) {
        if (!isDue(read)) {
            return;
        }
        EncodedReply answer = Objects.requireNonNull(execute(read, false));
        if (parked.park(read, answer)) {
            return;
        }
        if (answer.bodySize() < LARGE_RESULT_BYTES) {
            read.exchange().answer(answer, context.clock().nanos());
            return;
        }
        // Concurrent reads all saw the same room. Those that no longer fit drop their result and are executed again.
        synchronized (largeResults) {
            if (isDue(read)) {
                read.exchange().answer(answer, context.clock().nanos());
            }
        }
    }

    /** Rejects a read that its queue will not execute. */
    private void rejectQueued(ReadRequest read) {
        if (isRefusedAsLate(read)) {
            return;
        }
        int retryAfterMillis = context.settings().retryAfterMillis();
        if (isHeavy(read)) {
            String sentence =
                    "Too many scans and large multi-gets are queued on this server, for this client or in total";
            refuse(read, Refusal.busy(ErrorCode.TOO_MANY_SCANS, sentence, retryAfterMillis));
        } else {
            String sentence = "The server could not start a thread for the read";
            refuse(read, Refusal.busy(ErrorCode.OVERLOADED, sentence, retryAfterMillis));
        }
    }

    /** Whether to execute the read now. If not, it has been rejected or is waiting for its client to make room. */
    private boolean isDue(ReadRequest read) {
        if (isRefusedAsLate(read)) {
            return false;
        }
        ReplySink sink = read.exchange().sink();
        if (sink.hasRoom()) {
            return true;
        }
        if (!sink.whenRoom(() -> run(read))) {
            refuse(read, context.noMemoryForResults());
        }
        return false;
    }

    /** Whether the client has disconnected or its deadline has passed. */
    private boolean isAbandoned(ReadRequest read) {
        Exchange exchange = read.exchange();
        return !exchange.sink().isOpen()
                || exchange.deadlineNanos() - context.clock().nanos() <= 0;
    }

    /** Rejects a read whose client is no longer waiting. */
    private boolean isRefusedAsLate(ReadRequest read) {
        if (!isAbandoned(read)) {
            return false;
        }
        refuse(
                read,
                read.exchange().sink().isOpen()
                        ? deadlinePassed()
                        : Refusal.of(ErrorCode.CONNECTION_LOST, "The stream of the request is closed"));
        return true;
    }

    /** Answers a read that is not carried out. */
    private void refuse(ReadRequest read, Refusal refusal) {
        Exchange exchange = read.exchange();
        Refusal explained = context.quorum().explain(refusal, read.replica());
        Refusal complete = context.records().withRecordIfNewer(explained, exchange.request());
        exchange.answer(EncodedReply.of(complete), context.clock().nanos());
        exchange.sink().flush();
    }

    static Refusal deadlinePassed() {
        return Refusal.of(
                ErrorCode.DEADLINE_EXCEEDED_NOT_APPLIED, "The request's deadline passed before the read was executed");
    }

    /** The rejection of a read on a replica that has no open state, because it is starting or has failed. */
    public static Refusal notServing(ShardReplica replica) {
        ErrorCode code = replica.division().running() ? ErrorCode.REPLICA_FAILED : ErrorCode.STARTING;
        return Refusal.of(code, "The replica of shard " + replica.shard() + " on this server is not serving")
                .withFault(replica.shard(), replica.fault());
    }

    /** Reads and builds the reply; null if the read is confined to memory and may need the disk. */
    private @Nullable EncodedReply execute(ReadRequest read, boolean memoryOnly) {
        Exchange exchange = read.exchange();
        exchange.times().reading(context.clock().nanos());
        try {
            if (read.lockPoll() != null && !parked.joinLockQueue(read)) {
                return EncodedReply.of(Refusal.busy(
                        ErrorCode.OVERLOADED,
                        "The shard has reached its limit of " + LockWaiters.WAITERS_MAX + " waiters for locks",
                        context.settings().retryAfterMillis()));
            }
            ShardReader reader = read.reader();
            boolean stale = exchange.request().consistency == Consistency.CONSISTENCY_STALE_VALUE;
            // Get the bound before reading: the read then sees this state or a later one.
            OptionalLong freshAt = stale ? freshAtNanos(read.replica(), reader) : OptionalLong.empty();
            EncodedReply answer =
                    StoreRead.answer(read, stale ? reader.ignoringLocks() : reader, stale, context, memoryOnly);
            if (read.isLongPoll()) {
                exchange.markAsLongPoll();
            }
            return answer == null || freshAt.isEmpty()
                    ? answer
                    : answer.withStaleness(millisSince(freshAt.getAsLong()));
        } catch (KeyLockedException e) {
            if (read.replica().serving()) {
                exchange.metLock(context.locks().of(read.replica()), e.lock());
            }
            read.awaitedLock = e.lock();
            return EncodedReply.of(
                    Refusal.of(ErrorCode.LOCKED, "A transaction that is committing has locked a key of the read"));
        } catch (EngineClosedException e) {
            return EncodedReply.of(notServing(read.replica()));
        } catch (RuntimeException | Error e) {
            // Errors too: an unanswered read would hold its frame in the request budget forever.
            LOG.error(
                    "event=read-failed op={} shard={}",
                    exchange.type(),
                    read.replica().shard(),
                    e);
            return EncodedReply.of(Refusal.of(ErrorCode.INTERNAL, "The read hit an unexpected error"));
        }
    }

    private OptionalLong freshAtNanos(ShardReplica replica, ShardReader reader) {
        ShardMeta meta = reader.meta();
        // A locked key may have a committed value of any age that this shard has not written yet.
        return meta == null || reader.summary().transactions().hasLocks()
                ? OptionalLong.empty()
                : freshness.freshAtNanos(replica, meta.revision());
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
        MessageBody parsed = read.body().parsed();
        if (parsed != null && parsed.message() instanceof KeyspaceReadOp keyspace) {
            // Most ranges of a keyspace are small, so one counts as a scan only from its second page.
            return keyspace.hasLeases()
                    || (keyspace.getContinued()
                            && !keyspace.getRange().getSpan().getEnd().isEmpty()
                            && keyspace.getRange().getWrittenCount() == 0);
        }
        if (parsed != null && parsed.message() instanceof ScanAtOp) {
            // The get of a snapshot is a scan of one key.
            return !read.body().scan().range().span().isOneKey();
        }
        return (parsed != null && parsed.message() instanceof CountOp)
                || !read.body().scan().empty()
                || read.body().keyCount() > LIGHT_KEYS;
    }

    /** How full the fullest table of waiting watches is, from 0 to 1. */
    public double watchFill() {
        return parked.watchFill();
    }

    /** A read that continues in this executor whenever the barrier, a queue or a later entry releases it. */
    private final class Read extends ReadRequest {
        Read(Exchange exchange, ShardReplica replica, OperationBody body) {
            super(exchange, replica, body);
        }

        @Override
        public void serve() {
            exchange().times().confirmed(context.clock().nanos());
            run(this);
        }

        @Override
        public void execute() {
            if (isBackground()) {
                background.execute(backgroundReader(), () -> runQueued(this));
            } else {
                runQueued(this);
            }
        }

        @Override
        public void reject() {
            rejectQueued(this);
        }

        @Override
        public boolean isAbandoned() {
            return ReadExecutor.this.isAbandoned(this);
        }

        @Override
        void refuseWith(Refusal refusal) {
            ReadExecutor.this.refuse(this, refusal);
        }

        @Override
        public void refuse(ErrorCode code, @Nullable ServerId leader) {
            String sentence = leader == null
                    ? "The read of shard " + replica().shard() + " cannot be confirmed on this server"
                    : "Server " + leader + " leads shard " + replica().shard();
            refuseWith(
                    code.family() == ErrorFamily.OVERLOADED
                            ? Refusal.busy(
                                    code,
                                    "Too many reads are waiting for confirmation on this server",
                                    context.settings().retryAfterMillis())
                            : Refusal.of(code, sentence).withLeader(leader));
        }

        @Override
        void revisionWaitEnded() {
            long wanted = exchange().request().minimumRevision;
            if (hasRevision()) {
                run(this);
            } else if (replica().serving() && wanted != Long.MAX_VALUE && !isAbandoned()) {
                // Even the leader lacks the revision, as after a restore from an older copy. A linearizable read
                // returns every write that still exists. A client asks for the highest revision to rule out an old
                // incarnation.
                barrier.confirm(replica(), this);
            } else {
                refuseWith(Refusal.of(
                        ErrorCode.REPLICA_BEHIND,
                        "The replica of shard " + replica().shard() + " on this server did not reach revision "
                                + Long.toUnsignedString(wanted) + " in time"));
            }
        }
    }
}
