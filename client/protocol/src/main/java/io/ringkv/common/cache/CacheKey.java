package io.ringkv.common.cache;

import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** A key of a {@link SetAssociativeCache}. Its hash covers all bytes, because a hash tag would crowd one set. */
public final class CacheKey {
    private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

    private final long owner;
    private final byte[] bytes;
    private final int hash;

    /**
     * @param owner separates the key spaces that share a cache
     * @param bytes not copied, not to be changed
     */
    public CacheKey(long owner, byte[] bytes) {
        this.owner = owner;
        this.bytes = bytes;
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, bytes.length);
        this.hash = (int) (((crc.getValue() + owner) * GOLDEN_RATIO) >>> 33);
    }

    int length() {
        return bytes.length;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof CacheKey key
                && hash == key.hash
                && owner == key.owner
                && Arrays.equals(bytes, key.bytes);
    }

    /** Never negative. */
    @Override
    public int hashCode() {
        return hash;
    }
}
