package io.ringkv.server.storage.table;

import com.google.common.hash.Hashing;
import java.nio.ByteBuffer;

/**
 * A blocked Bloom filter with about 2 % of false positives. A key's bits lie in one word, and its hash serves the filters of all tables,
 * so asking one costs a single memory access. Thread-safe once it is filled.
 */
final class BloomFilter {
    private static final int KEYS_PER_WORD = 6;
    private static final int BITS_PER_KEY = 5;

    /** Without any, the filter lets every key pass. */
    private final long[] words;

    /** @param keys the most that will be added; 0 for a filter that lets every key pass */
    BloomFilter(long keys) {
        words = new long[Math.toIntExact((keys + KEYS_PER_WORD - 1) / KEYS_PER_WORD)];
    }

    /** Reads all remaining bytes. */
    BloomFilter(ByteBuffer stored) {
        words = new long[stored.remaining() / Long.BYTES];
        stored.asLongBuffer().get(words);
    }

    static long hash(byte[] key) {
        return Hashing.farmHashFingerprint64().hashBytes(key).asLong();
    }

    void add(byte[] key) {
        if (words.length > 0) {
            long hash = hash(key);
            words[wordOf(hash)] |= bitsOf(hash);
        }
    }

    boolean mayHave(long hash) {
        return words.length == 0 || (~words[wordOf(hash)] & bitsOf(hash)) == 0;
    }

    private int wordOf(long hash) {
        return (int) (((hash >>> Integer.SIZE) * words.length) >>> Integer.SIZE);
    }

    private static long bitsOf(long hash) {
        long bits = 0;
        for (int bit = 0; bit < BITS_PER_KEY; bit++) {
            // A shift uses the lowest six bits of its distance.
            bits |= 1L << (hash >>> (6 * bit));
        }
        return bits;
    }

    byte[] toBytes() {
        byte[] bytes = new byte[words.length * Long.BYTES];
        ByteBuffer.wrap(bytes).asLongBuffer().put(words);
        return bytes;
    }
}
