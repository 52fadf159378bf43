package io.ringkv.common;

import java.util.Arrays;
import java.util.SplittableRandom;

/** Damages bytes the ways that disks, crashes and people do, for tests of readers. */
public final class DamagedBytes {
    private static final int MOST_NOISE = 16;

    private DamagedBytes() {}

    /** The original, cut, or with something flipped, overwritten, emptied, removed or doubled. */
    public static byte[] of(byte[] original, SplittableRandom random) {
        byte[] bytes = original.clone();
        int at = random.nextInt(bytes.length + 1);
        int length = Math.min(1 + random.nextInt(MOST_NOISE), bytes.length - at);
        switch (random.nextInt(6)) {
            case 0 -> {
                return Arrays.copyOf(bytes, at);
            }
            case 1 -> Arrays.fill(bytes, at, bytes.length, (byte) 0);
            case 2 -> {
                byte[] noise = new byte[length];
                random.nextBytes(noise);
                System.arraycopy(noise, 0, bytes, at, length);
            }
            case 3 -> {
                System.arraycopy(original, at + length, bytes, at, original.length - at - length);
                return Arrays.copyOf(bytes, original.length - length);
            }
            case 4 -> {
                byte[] longer = Arrays.copyOf(original, original.length + length);
                System.arraycopy(original, at, longer, at + length, original.length - at);
                return longer;
            }
            default -> {
                if (at < bytes.length) {
                    bytes[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
                }
            }
        }
        return bytes;
    }
}
