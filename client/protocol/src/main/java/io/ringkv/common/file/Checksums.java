package io.ringkv.common.file;

import java.util.zip.CRC32C;

/** The checksum that the file formats use. */
public final class Checksums {
    private Checksums() {}

    /** The CRC-32C of the first bytes of an array. */
    public static int crc32c(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }
}
