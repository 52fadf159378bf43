package io.ringkv.store.storage;

import com.google.common.hash.Hashing;

/**
 * The arithmetic of a blocked Bloom filter with about 1 % of false positives. All bits of a key lie in one 64-bit word,
 * so a lookup needs only one page of the filter, and one hash serves the filters of all tables. Pure.
 */
public final class BloomFilter {
    private static final int KEYS_PER_WORD = 5;
    private static final int BITS_PER_KEY = 5;

    private BloomFilter() {}

    public static long hash(byte[] key) {
        return Hashing.farmHashFingerprint64().hashBytes(key).asLong();
    }

    /** The words of a filter of the keys with these hashes; at least one. */
    public static long[] of(long[] hashes) {
        long[] words = new long[hashes.length / KEYS_PER_WORD + 1];
        for (long hash : hashes) {
            words[wordOf(hash, words.length)] |= bitsOf(hash);
        }
        return words;
    }

    /** The number of the word that has a key's bits. */
    public static int wordOf(long hash, int words) {
        return (int) (((hash >>> Integer.SIZE) * words) >>> Integer.SIZE);
    }

    /** Whether a key may be in the filter, given its {@linkplain #wordOf word}. */
    public static boolean passes(long hash, long word) {
        return (~word & bitsOf(hash)) == 0;
    }

    private static long bitsOf(long hash) {
        long bits = 0;
        for (int bit = 0; bit < BITS_PER_KEY; bit++) {
            // A shift uses the lowest six bits of its distance.
            bits |= 1L << (hash >>> (6 * bit));
        }
        return bits;
    }
}
