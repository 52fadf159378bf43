package io.ringkv.etcd.snapshot;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The layout of a bbolt file, version 2. Numbers are little-endian. Each bucket is a B+ tree; the values of the root
 * bucket describe the others.
 *
 * <pre>
 * page            id:8 type:2 count:2 overflow:4, then the elements, then their keys and values without gaps
 * leaf element    flags:4 offset:4 keySize:4 valueSize:4     (the offset counts from the element)
 * branch element  offset:4 keySize:4 child:8
 * bucket          root:8 sequence:8, then a leaf page if the root is 0
 * pages 0 and 1   magic:4 version:4 pageSize:4 flags:4 bucket:16 freelist:8 pages:8 transaction:8 checksum:8
 * </pre>
 */
final class BoltFormat {
    static final int MAGIC = 0xED0CDAED;
    static final int VERSION = 2;
    static final int HEADER_BYTES = 16;
    static final int ELEMENT_BYTES = 16;
    static final int BUCKET_BYTES = 16;

    /** The header and the fields of page 0 or 1. */
    static final int META_BYTES = 80;

    static final short BRANCH = 1;
    static final short LEAF = 2;
    static final short META = 4;
    static final short FREELIST = 16;

    /** The flag of a leaf element whose value is a bucket. */
    static final int IS_BUCKET = 1;

    private BoltFormat() {}

    static ByteBuffer buffer(int size) {
        return ByteBuffer.allocate(size).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** FNV-1a of the fields of a meta page. */
    static long checksum(ByteBuffer meta) {
        long hash = 0xcbf29ce484222325L;
        for (int at = HEADER_BYTES; at < META_BYTES - Long.BYTES; at++) {
            hash = (hash ^ (meta.get(at) & 0xff)) * 0x100000001b3L;
        }
        return hash;
    }
}
