package io.ringkv.fairness;

import com.google.protobuf.Message;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceReadOpOrBuilder;
import io.ringkv.rpc.KeyspaceWriteOp;
import org.jspecify.annotations.Nullable;

/**
 * What a request costs its keyspace. The unit is a byte of a reply, and all other work counts as the bytes that take about as much CPU time.
 *
 * @param cost what is known before the reply
 */
public record Work(String keyspace, Kind kind, long cost) {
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
        /** A read for a watch: its changes, or the revision at which it starts. */
        WATCH;

        boolean hasUsualLatency() {
            return this == READ || this == WRITE;
        }
    }

    /** Null for an operation that never waits: one outside of keyspaces, an admin's, and those that keep a lease alive. */
    public static @Nullable Work of(@Nullable Message operation) {
        if (operation instanceof KeyspaceWriteOp write) {
            return write.hasRenew() ? null : ofWrite(write.getName(), write.getSerializedSize());
        }
        // A port also reads the limits and reserves time, and those reads have no query.
        return operation instanceof KeyspaceReadOp read
                        && (read.hasRange() || read.hasDecide() || read.hasChanges() || read.hasLeases())
                ? ofRead(read.getName(), read)
                : null;
    }

    public static Work ofWrite(String keyspace, int bytes) {
        return new Work(keyspace, Kind.WRITE, REQUEST + (long) WRITTEN_BYTE * bytes);
    }

    public static Work ofRead(String keyspace, KeyspaceReadOpOrBuilder read) {
        if (read.hasChanges() || read.getQueryCase() == KeyspaceReadOp.QueryCase.QUERY_NOT_SET) {
            return new Work(keyspace, Kind.WATCH, REQUEST);
        }
        boolean isOneKey =
                read.hasRange() && read.getRangeOrBuilder().getSpan().getEnd().isEmpty();
        return new Work(keyspace, isOneKey || read.hasDecide() ? Kind.READ : Kind.OTHER, REQUEST);
    }
}
