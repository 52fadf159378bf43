package io.ringkv.fairness;

import com.google.common.collect.Iterables;
import com.google.protobuf.Message;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceReadOpOrBuilder;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.KeyspaceWriteOpOrBuilder;
import io.ringkv.rpc.Reply;
import org.jspecify.annotations.Nullable;

/**
 * A request of a keyspace, and what it costs. The unit of cost is a byte of a reply, and all other work counts as the
 * bytes that take about as much CPU time.
 *
 * @param bytes what the request carries
 */
public record Work(String keyspace, Kind kind, int bytes) {
    /** The cost of any request. */
    public static final long REQUEST = 8 << 10;

    /** The cost of a reply to a watcher, and of each event in it beside its bytes. */
    public static final long WATCH_REPLY = 256;

    public static final long WATCH_EVENT = 64;

    /** The cost of testing whether a change concerns a watch. */
    public static final long WATCH_COMPARISON = 8;

    /** A written byte is also replicated and stored. */
    private static final int WRITTEN_BYTE = 4;

    /** A key that a request has listed, counted or deleted, beside its bytes. */
    private static final long KEY = 128;

    /** A request visits only so many keys. A larger count comes from an index, and a larger deletion is paced. */
    private static final int KEYS_MAX = 4_000;

    /** Each comparison or step of a transaction, beyond those that the cost of any request covers. */
    private static final long STEP = 1 << 10;

    private static final int COVERED_STEPS = 3;

    /** A comparison of a range, beside its keys. */
    private static final long RANGE_CONDITION = 4 * STEP;

    /** A failed transaction does not say how many keys it has compared, so each range counts as this many. */
    private static final int UNKNOWN_KEYS = 2_000;

    /** A call to the managers, which all keyspaces share. A change is also logged, and sent to every server. */
    private static final long MANAGER_CALL = 8 * REQUEST;

    /** Small reads and writes each have a usual latency. That of other requests says nothing about the server. */
    public enum Kind {
        READ,
        WRITE,
        OTHER,
        /** A request on a watch's stream, or a read of its changes. */
        WATCH,
        /** A question to the managers about the users, or a change of them. */
        MANAGERS,
        RENEWAL,
        /**
         * A turn that comes within a second and is never refused. It slows a flood of calls that are otherwise exempt,
         * such as renewals of a lease that was {@linkplain FreshLeases just renewed}.
         */
        DEFERRABLE,
        /** A read of one lease, which a renewal may need. */
        LEASE,
        /** A read of the keyspace's revision, limits or record, as a health check makes it. */
        DESCRIPTION;

        /** The only list of requests that no share slows, in the port and at the shard. */
        public boolean isExempt() {
            return this == RENEWAL || this == LEASE || this == DESCRIPTION;
        }

        boolean hasUsualLatency() {
            return this == READ || this == WRITE;
        }
    }

    /** What is known of the cost before the reply. */
    public long cost() {
        return (kind == Kind.MANAGERS ? MANAGER_CALL : REQUEST)
                + (long) bytes * (kind == Kind.WRITE ? WRITTEN_BYTE : 1);
    }

    /** The further cost of a read, which its page reveals. The page is null if it has failed. */
    public static long costOf(KeyspaceReadOpOrBuilder read, @Nullable KeyspacePage page) {
        if (page == null) {
            return costOf(read.getDecide(), UNKNOWN_KEYS);
        }
        return costOf(read.getDecide(), 0)
                + page.getSerializedSize()
                + KEY * page.getComparedKeys()
                + costOfKeys(Math.max(page.getCount(), page.getEntriesCount() + page.getChangesCount()));
    }

    /** The same for a write. */
    public static long costOf(KeyspaceWriteOpOrBuilder write, @Nullable Reply reply) {
        if (reply == null || !write.hasTxn()) {
            return costOf(write.getTxn(), UNKNOWN_KEYS);
        }
        return costOf(write.getTxn(), 0)
                + KEY * KeyspaceCalls.body(KeyspacePage.parser(), reply).getComparedKeys()
                + costOfKeys(KeyspaceMessages.TxnResult.of(reply).deleted());
    }

    private static long costOfKeys(long keys) {
        return KEY * Math.min(keys, KEYS_MAX);
    }

    /** The further cost of evaluating a transaction. It is 0 for a put, also with a comparison of one key. */
    private static long costOf(KeyspaceTxn txn, int keysPerRange) {
        long cost = STEP
                * Math.max(0, txn.getConditionsCount() + txn.getThenCount() + txn.getOtherwiseCount() - COVERED_STEPS);
        for (KeyspaceTxn.Condition condition : txn.getConditionsList()) {
            cost += condition.getSpan().getEnd().isEmpty() ? 0 : RANGE_CONDITION + KEY * keysPerRange;
        }
        for (KeyspaceTxn.Step step : Iterables.concat(txn.getThenList(), txn.getOtherwiseList())) {
            cost += step.hasNested() ? COVERED_STEPS * STEP + costOf(step.getNested(), keysPerRange) : 0;
        }
        return cost;
    }

    /** The same for the transaction in an operation, without its keys; 0 if it has none. */
    public static long costOfTxnIn(@Nullable Message operation) {
        if (operation instanceof KeyspaceWriteOp write) {
            return costOf(write.getTxn(), 0);
        }
        return operation instanceof KeyspaceReadOp read ? costOf(read.getDecide(), 0) : 0;
    }

    /** Null for an operation that is no request of one keyspace, such as an admin's. */
    public static @Nullable Work of(@Nullable Message operation) {
        if (operation instanceof KeyspaceWriteOp write) {
            return ofWrite(write.getName(), write);
        }
        return operation instanceof KeyspaceReadOp read && !read.hasList() ? ofRead(read.getName(), read) : null;
    }

    public static Work ofWrite(String keyspace, KeyspaceWriteOpOrBuilder write) {
        return new Work(
                keyspace,
                write.hasRenew() ? Kind.RENEWAL : Kind.WRITE,
                write.getTxn().getSerializedSize() + write.getUpload().getData().size());
    }

    public static Work ofRead(String keyspace, KeyspaceReadOpOrBuilder read) {
        Kind kind = switch (read.getQueryCase()) {
            case RANGE -> read.getRangeOrBuilder().getSpan().getEnd().isEmpty() ? Kind.READ : Kind.OTHER;
            case DECIDE -> Kind.READ;
            case LEASES, LIST -> Kind.OTHER;
            case CHANGES -> Kind.WATCH;
            case LEASE -> Kind.LEASE;
            case DESCRIBE, QUERY_NOT_SET -> Kind.DESCRIPTION;
        };
        return new Work(keyspace, kind, 0);
    }
}
