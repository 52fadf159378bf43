package io.ringkv.shard;

import com.google.protobuf.ByteString;
import io.ringkv.common.limit.Limits;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The latest leases that have ended on a replica, or have had a key attached. Leaders follow these lists instead of
 * reading all leases again and again. They are not part of the replicated state, and start empty when the replica
 * opens. Thread-safe.
 */
public final class RecentLeases {
    /** A reader that falls further behind has to read all leases. */
    public static final int CAPACITY = 16_384;

    private byte[] ring = new byte[0];
    private long count;

    /** The list up to one log entry. */
    public record View(RecentLeases list, long count) {
        /** Returns the leases after the given number of them, or null if some have been dropped. */
        public @Nullable List<ByteString> since(long earlierCount) {
            return list.between(earlierCount, count);
        }
    }

    public synchronized void add(ByteString lease) {
        int offset = offsetOf(count++);
        if (offset == ring.length) {
            ring = Arrays.copyOf(ring, Math.max(Limits.LEASE_ID_BYTES, 2 * ring.length));
        }
        lease.copyTo(ring, offset);
    }

    public synchronized View view() {
        return new View(this, count);
    }

    private synchronized @Nullable List<ByteString> between(long from, long to) {
        return from < Math.max(0, count - CAPACITY) || from > to
                ? null
                : LongStream.range(from, to)
                        .mapToObj(index -> ByteString.copyFrom(ring, offsetOf(index), Limits.LEASE_ID_BYTES))
                        .toList();
    }

    private static int offsetOf(long index) {
        return (int) (index % CAPACITY) * Limits.LEASE_ID_BYTES;
    }
}
