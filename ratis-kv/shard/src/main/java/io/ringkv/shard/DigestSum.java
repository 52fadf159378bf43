package io.ringkv.shard;

import io.ringkv.common.Murmur3;

/**
 * Maintains a {@link Digest} incrementally: adding an item and removing it again restores the previous value.
 *
 * <p>An item is a key with its record. Its hash is MurmurHash3 (x64, 128 bits) of the record, seeded with the same hash
 * of the key. Both lengths enter the hash, so bytes cannot move from key to record unnoticed. This detects corruption
 * and divergence, but not deliberately constructed collisions.
 *
 * <p>The digest is stored in snapshots, so the algorithm must never change. Not thread-safe.
 */
public final class DigestSum {

    private final Murmur3 item = new Murmur3();
    private long high;
    private long low;

    /** Starts from nothing. */
    public DigestSum() {
        this(Digest.ZERO);
    }

    /** Goes on from a digest. */
    public DigestSum(Digest start) {
        high = start.high();
        low = start.low();
    }

    /** The sum now. */
    public Digest value() {
        return new Digest(high, low);
    }

    /** Adds a key with its record. */
    public void add(byte[] key, byte[] record) {
        hash(key, record);
        addLanes();
    }

    /** Takes away a key with its record. */
    public void remove(byte[] key, byte[] record) {
        hash(key, record);
        removeLanes();
    }

    /** Adds an item that consists only of numbers. */
    public void add(byte kind, long a, long b, long c, long d, long e, long f) {
        hash(kind, a, b, c, d, e, f);
        addLanes();
    }

    /** Removes an item that consists only of numbers. */
    public void remove(byte kind, long a, long b, long c, long d, long e, long f) {
        hash(kind, a, b, c, d, e, f);
        removeLanes();
    }

    private void addLanes() {
        long sum = low + item.lane2();
        high += item.lane1() + (Long.compareUnsigned(sum, low) < 0 ? 1 : 0);
        low = sum;
    }

    private void removeLanes() {
        high -= item.lane1() + (Long.compareUnsigned(low, item.lane2()) < 0 ? 1 : 0);
        low -= item.lane2();
    }

    private void hash(byte kind, long a, long b, long c, long d, long e, long f) {
        item.seed(kind);
        item.mix(a, b);
        item.mix(c, d);
        item.mix(e, f);
        item.finish(6 * Long.BYTES);
    }

    private void hash(byte[] key, byte[] record) {
        item.seed(0);
        item.mixAll(key);
        item.mixAll(record);
    }
}
