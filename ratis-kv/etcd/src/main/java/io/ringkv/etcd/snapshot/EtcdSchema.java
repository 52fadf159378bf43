package io.ringkv.etcd.snapshot;

import java.nio.ByteBuffer;

/**
 * How etcd 3 uses its buckets. The bucket {@code key} maps each revision to a {@code KeyValue}, and {@code lease} each
 * id to a message with the id, the TTL and optionally the remaining TTL.
 */
final class EtcdSchema {
    static final String KEYS = "key";
    static final String LEASES = "lease";
    static final String META = "meta";

    static final String FINISHED_COMPACTION = "finishedCompactRev";
    static final String SCHEDULED_COMPACTION = "scheduledCompactRev";

    static final int LEASE_ID = 1;
    static final int LEASE_TTL = 2;
    static final int LEASE_REMAINING_TTL = 3;

    /** The revision, an underscore, and the number of the change within the revision. */
    static final int REVISION_BYTES = 17;

    /** Follows the revision of a deletion. */
    static final byte TOMBSTONE = 't';

    private EtcdSchema() {}

    static byte[] revision(long revision, long change) {
        return ByteBuffer.allocate(REVISION_BYTES)
                .putLong(revision)
                .put((byte) '_')
                .putLong(change)
                .array();
    }
}
