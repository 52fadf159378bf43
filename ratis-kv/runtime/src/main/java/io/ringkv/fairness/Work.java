package io.ringkv.fairness;

import com.google.protobuf.Message;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceReadOpOrBuilder;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.KeyspaceWriteOpOrBuilder;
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

    /** A written byte is also replicated and stored. */
    private static final int WRITTEN_BYTE = 4;

    /** Small reads and writes each have a usual latency. That of other requests says nothing about the server. */
    public enum Kind {
        READ,
        WRITE,
        OTHER,
        /** A request on a watch's stream, or a read of its changes. */
        WATCH,
        RENEWAL,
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
        return REQUEST + (long) bytes * (kind == Kind.WRITE ? WRITTEN_BYTE : 1);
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
