package io.ringkv.server.frontend.read;

import io.ringkv.common.collect.PersistentMap;
import io.ringkv.common.ring.Token;
import io.ringkv.rpc.AwaitLockOp;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.Timelines;
import io.ringkv.server.barrier.ReadBarrier;
import io.ringkv.server.batch.ReplyTarget;
import io.ringkv.server.frontend.Exchange;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.TransactionTable;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.read.ShardReader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An admitted read that is waiting until the replica's state may be read.
 *
 * <p>It reads the state that was open when it arrived. If the replica is reopened meanwhile, the new state may be
 * behind what was confirmed; the old state is closed in that case, and the read is rejected.
 */
abstract class ReadRequest implements ReadBarrier.Waiter, ReadQueue.Read {
    private final Exchange exchange;
    private final ShardReplica replica;
    private final ShardReader reader;
    private final OperationBody body;

    // A read is with one thread or queue at a time, and locks order the hand-overs.

    /** The lock that it last met; null if it has met none. */
    TransactionTable.@Nullable Lock awaitedLock;

    /** For a watch: there is no matching change after the operation's revision and up to this one. */
    long watchedRevision;

    /** For a read that waits only for earlier transactions: the revision when it was first executed; -1 before. */
    long startRevision = -1;

    /** Whether it is a session read that waits for the revision that its client has seen. */
    boolean awaitsRevision;

    /** For AWAIT_LOCK: its place in the queue; null before it is first executed. */
    LockWaiters.@Nullable Poll place;

    /** The operation, if it waits for the next revision of a keyspace and its last execution has found none. */
    @Nullable
    KeyspaceReadOp awaitedKeyspace;

    /** If that operation is a list: the keyspaces that it has seen. */
    @Nullable
    PersistentMap<Token, KeyspaceRecord> seenKeyspaces;

    /** Of the state that its last execution has read, if a backup may be the reader. */
    @Nullable
    Timelines timelines;

    /** The result of a keyspace's reservation, which a second execution must not repeat; -1 before the first. */
    long reservedWaitMillis = -1;

    /** Whether it has ended a deletion in the audit log, which a second execution would no longer find open. */
    boolean hasAudited;

    /** Until when it may be parked; null if it never was. */
    @Nullable
    Long waitsUntilNanos;

    ReadRequest(Exchange exchange, ShardReplica replica, OperationBody body) {
        this.exchange = exchange;
        this.replica = replica;
        this.reader = replica.reader();
        this.body = body;
        if (body.parsed() != null && body.parsed().message() instanceof ChangesOp changes) {
            watchedRevision = changes.getAfterRevision();
        }
    }

    Exchange exchange() {
        return exchange;
    }

    ShardReplica replica() {
        return replica;
    }

    ShardReader reader() {
        return reader;
    }

    OperationBody body() {
        return body;
    }

    /** The operation if it is a watch; otherwise null. */
    @Nullable
    ChangesOp watch() {
        MessageBody parsed = body.parsed();
        return parsed != null && parsed.message() instanceof ChangesOp changes ? changes : null;
    }

    /** The operation if it waits for a distributed lock; otherwise null. */
    @Nullable
    AwaitLockOp lockPoll() {
        MessageBody parsed = body.parsed();
        return parsed != null && parsed.message() instanceof AwaitLockOp await ? await : null;
    }

    /** Whether it is a page of a backup. */
    boolean isBackground() {
        MessageBody parsed = body.parsed();
        return parsed != null
                && ((parsed.message() instanceof ScanAtOp scan && scan.getScan().getBackground())
                        || (parsed.message() instanceof KeyspaceReadOp keyspace && keyspace.getBackground()));
    }

    /** Identifies the reader of such pages, without keeping its stream or the replica from being collected. */
    Object backgroundReader() {
        return List.of(client().hashCode(), replica.shard());
    }

    /** Whether the replica has applied the revision that the client has seen. */
    boolean hasRevision() {
        try {
            ShardMeta meta = reader.meta();
            return meta != null && Long.compareUnsigned(meta.revision(), exchange.request().minimumRevision) >= 0;
        } catch (EngineClosedException e) {
            return false;
        }
    }

    /** Whether it must not be parked any longer. A long poll leaves a replica that no longer leads. */
    boolean hasWaitedEnough(long nowNanos) {
        return (waitsUntilNanos != null && waitsUntilNanos - nowNanos <= 0)
                || !exchange.sink().isOpen()
                || (exchange.isQueued() && !replica.serving())
                || (isLongPoll() && !replica.serving());
    }

    /** Whether it waits for a change. That is known once it has been executed. */
    boolean isLongPoll() {
        return watch() != null || place != null || awaitedKeyspace != null;
    }

    /** Continues it after it was parked. */
    void resume() {
        if (awaitsRevision) {
            awaitsRevision = false;
            waitsUntilNanos = null;
            revisionWaitEnded();
        } else {
            serve();
        }
    }

    /** Continues a session read whose wait for its revision is over. */
    abstract void revisionWaitEnded();

    /** Answers the read without executing it. */
    abstract void refuseWith(Refusal refusal);

    /** A follower proves its freshness with a scan of an empty range. */
    @Override
    public boolean isProof() {
        return exchange.request().type == OperationType.OPERATION_TYPE_SCAN_VALUE
                && body.scan().empty();
    }

    @Override
    public Object shard() {
        return replica;
    }

    @Override
    public Object client() {
        return exchange.lane();
    }

    @Override
    public ReplyTarget replies() {
        return exchange.sink();
    }
}
