package io.ringkv.store.storage.mapdb;

import io.ringkv.common.file.Checksums;
import io.ringkv.store.storage.NotInMemoryException;
import io.ringkv.store.storage.Tier;
import java.io.IOException;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;
import org.mapdb.DataIO;
import org.mapdb.DataInput2;
import org.mapdb.DataOutput2;
import org.mapdb.Serializer;

/**
 * Stores a {@link Block} as one MapDB record: its bytes, plain or compressed with LZ4, and a checksum.
 * docs/internals/formats.md has the layout.
 *
 * <p>Invariant: no byte is interpreted or decompressed before the checksum is verified. The checksum includes the
 * record id, so it also detects a damaged pointer to another intact block.
 */
final class BlockCodec implements Serializer<Block> {
    private static final int SPREAD = 0x9e3779b9;

    /** Stands where a plain block has the number of its entries, which cannot be this high. */
    private static final int COMPRESSED = 0xffff;

    /** The plain length and the mark that follow the compressed bytes. */
    private static final int TRAILER_BYTES = Integer.BYTES + Short.BYTES;

    /** Every read pays for decompression, so a block must shrink by this part of its size at least. */
    private static final int SAVING_DIVISOR = 8;

    /**
     * Compressing needs a second array of the block's size. A small heap has no room for that beside the 10 MiB value
     * of a keyspace.
     */
    private static final int COMPRESSED_BYTES_MAX = 2 << 20;

    /**
     * Loaded with the first compressed block. Without a native library, as with a {@code noexec} temporary directory,
     * it runs in Java.
     */
    private static final class Lz4 {
        static final LZ4Compressor COMPRESSOR = LZ4Factory.fastestInstance().fastCompressor();
        static final LZ4SafeDecompressor DECOMPRESSOR =
                LZ4Factory.fastestInstance().safeDecompressor();
    }

    private final long recid;
    private final Tier tier;
    private final boolean compresses;
    private int storedBytes;

    private BlockCodec(long recid, Tier tier, boolean compresses) {
        this.recid = recid;
        this.tier = tier;
        this.compresses = compresses;
    }

    static BlockCodec reading(long recid, Tier tier) {
        return new BlockCodec(recid, tier, false);
    }

    static BlockCodec writing(long recid, boolean compresses) {
        return new BlockCodec(recid, Tier.DISK, compresses);
    }

    /** The size of the record that was written. */
    int storedBytes() {
        return storedBytes;
    }

    /** Hands MapDB the block's own array if it stays plain. That array must have room for the checksum. */
    @Override
    public void serialize(DataOutput2 out, Block block) throws IOException {
        out.buf = block.array();
        out.pos = block.bytes();
        if (compresses && block.bytes() <= COMPRESSED_BYTES_MAX) {
            byte[] packed = new byte[Lz4.COMPRESSOR.maxCompressedLength(out.pos) + TRAILER_BYTES + Integer.BYTES];
            int length = Lz4.COMPRESSOR.compress(out.buf, 0, out.pos, packed, 0);
            if (length + TRAILER_BYTES < out.pos - out.pos / SAVING_DIVISOR) {
                out.buf = packed;
                out.pos = length;
                out.writeInt(block.bytes());
                out.writeShort(COMPRESSED);
            }
        }
        DataIO.putInt(out.buf, out.pos, checksum(out.buf, out.pos));
        out.pos += Integer.BYTES;
        storedBytes = out.pos;
    }

    /** @throws IOException if these are not the bytes that were written under the id */
    @Override
    public Block deserialize(DataInput2 in, int available) throws IOException {
        byte[] stored = in.internalByteArray();
        if (stored == null || stored.length != available) {
            stored = new byte[available];
            in.readFully(stored);
        }
        int length = available - Integer.BYTES;
        if (length < Short.BYTES || DataIO.getInt(stored, length) != checksum(stored, length)) {
            throw new IOException("the checksum of record " + recid + " is wrong");
        } else if (Block.numberAt(stored, length - Short.BYTES) != COMPRESSED) {
            return new Block(stored, length);
        }
        int plainBytes = DataIO.getInt(stored, length - TRAILER_BYTES);
        if (tier != Tier.DISK && plainBytes > 2 * TableFile.PAGE_CACHE_BYTES_MAX) {
            throw new NotInMemoryException();
        }
        byte[] plain = new byte[plainBytes];
        return new Block(plain, Lz4.DECOMPRESSOR.decompress(stored, 0, length - TRAILER_BYTES, plain, 0));
    }

    private int checksum(byte[] bytes, int length) {
        return Checksums.crc32c(bytes, length) ^ ((int) recid * SPREAD);
    }
}
