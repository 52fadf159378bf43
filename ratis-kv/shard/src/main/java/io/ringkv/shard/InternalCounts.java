package io.ringkv.shard;

/**
 * Counts the records that are not users' keys.
 *
 * @param records their number
 * @param historyBytes the size of the history
 * @param indexEntries the entries of both expiry indexes
 * @param leases the number of leases
 */
public record InternalCounts(long records, long historyBytes, long indexEntries, long leases) {
    public static final InternalCounts NONE = new InternalCounts(0, 0, 0, 0);

    /** Adds a record, or with a sign of -1 subtracts it. */
    InternalCounts plus(int sign, byte[] key, byte[] record) {
        return new InternalCounts(
                records + sign,
                historyBytes + (key[0] == InternalKey.HISTORY ? (long) sign * (key.length + record.length) : 0),
                indexEntries + (key[0] == InternalKey.INDEX ? sign : 0),
                leases + (key[0] == InternalKey.LEASE ? sign : 0));
    }
}
