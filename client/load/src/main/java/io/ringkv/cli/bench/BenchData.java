package io.ringkv.cli.bench;

import io.ringkv.cli.output.ByteText;
import io.ringkv.client.Bytes;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;

/**
 * Generates the keys and values of a benchmark, deterministically. Immutable.
 *
 * @param keys how many different keys
 * @param keyBytes length of each key, 16 or more
 * @param valueBytes length of each value
 * @param isRandom whether values are random bytes, which cannot be compressed, instead of repeated letters
 */
public record BenchData(int keys, int keyBytes, int valueBytes, boolean isRandom) {
    private static final String PREFIX = "bench/";
    private static final int SHORTEST_KEY = 16;

    /** Checks the lengths. */
    public BenchData {
        if (keys < 1 || keyBytes < SHORTEST_KEY || valueBytes < 0) {
            throw new IllegalArgumentException("bench data: " + keys + " keys of " + keyBytes + " bytes with values of "
                    + valueBytes + " (expected: 1 key or more, keys of " + SHORTEST_KEY + " bytes or more)");
        }
    }

    /** With values of repeated letters. */
    public BenchData(int keys, int keyBytes, int valueBytes) {
        this(keys, keyBytes, valueBytes, false);
    }

    /** Says which keys a benchmark leaves behind. Printed before loading, because a run may be interrupted. */
    String cleanupNotice() {
        return "The keys " + ByteText.visible(keyNumber(0)) + " to " + ByteText.visible(keyNumber(keys - 1L))
                + " stay in the cluster after this run. To delete them: ringkv del --prefix " + PREFIX;
    }

    /** The key that a random number selects. */
    Bytes key(long random) {
        return keyNumber(Long.remainderUnsigned(random, keys));
    }

    /** The key with this number, from 0. */
    public Bytes keyNumber(long number) {
        String digits = Long.toString(number);
        return Bytes.utf8(PREFIX + "0".repeat(keyBytes - PREFIX.length() - digits.length()) + digits);
    }

    /** Some value; different random numbers give different ones, as far as the length allows. */
    public Bytes value(long random) {
        byte[] value = new byte[valueBytes];
        if (isRandom) {
            new SplittableRandom(random).nextBytes(value);
            return Bytes.wrap(value);
        }
        byte[] word = ByteBuffer.allocate(Long.BYTES).putLong(random).array();
        for (int i = 0; i < valueBytes; i++) {
            value[i] = (byte) ('a' + Math.floorMod(word[i % Long.BYTES] + i, 26));
        }
        return Bytes.wrap(value);
    }
}
