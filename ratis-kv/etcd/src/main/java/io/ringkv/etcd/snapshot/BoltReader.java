package io.ringkv.etcd.snapshot;

import static io.ringkv.etcd.snapshot.BoltFormat.ELEMENT_BYTES;
import static io.ringkv.etcd.snapshot.BoltFormat.HEADER_BYTES;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.ringkv.common.file.SortedSpool;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Reads the buckets of a bbolt file, which may be followed by its SHA-256. bbolt's pages have no checksums, so the
 * reader checks everything that the format makes redundant.
 */
final class BoltReader {
    private static final int HASH_BYTES = 32;
    private static final int PAGE_BYTES_MIN = 512;
    private static final int PAGE_BYTES_MAX = 64 << 10;
    private static final int DEPTH_MAX = 64;

    /** Far above what etcd accepts, and low enough that a damaged size cannot exhaust the heap. */
    private static final int RECORD_BYTES_MAX = 64 << 20;

    /** How files begin that gzip, zip, zstd, xz and bzip2 have written. */
    private static final String[] COMPRESSED = {"\037\213", "PK\003\004", "(\265/\375", "\3757zX", "BZh"};

    /** The file is not what it should be. The message continues "The file ...". */
    static final class InvalidFileException extends IOException {
        private static final long serialVersionUID = 1;

        InvalidFileException(String message) {
            super(message);
        }
    }

    /** Receives the records of a bucket in order, each with the position of its value in the file. */
    interface Visitor {
        void visit(byte[] key, byte[] value, long position) throws IOException;
    }

    private final FileChannel file;
    private final boolean hasHash;
    private final int pageBytes;
    private final long pages;
    private final long transaction;

    /** The pages of the trees that were read. Each belongs to one tree, once. */
    private final BitSet visited = new BitSet();

    /** The pages of each bucket that was read. */
    private final Map<String, BitSet> pagesOfBuckets = new HashMap<>();

    /** The position and size of each bucket's description. */
    private final Map<String, long[]> buckets = new HashMap<>();

    private byte[] lastKey = new byte[0];

    BoltReader(FileChannel file) throws IOException {
        this.file = file;
        long size = file.size();
        ByteBuffer first = read(0, (int) Math.min(size, BoltFormat.META_BYTES));
        requireMagic(first, size);
        checkMeta(first);
        pageBytes = first.getInt(24);
        require(
                Integer.bitCount(pageBytes) == 1 && pageBytes >= PAGE_BYTES_MIN && pageBytes <= PAGE_BYTES_MAX,
                "its page size is " + pageBytes);
        require(size >= 2L * pageBytes, "it ends after " + size + " bytes");
        // bbolt would fall back to the other meta page, and so to an older state.
        ByteBuffer second = checkMeta(read(pageBytes, BoltFormat.META_BYTES));
        ByteBuffer meta = second.getLong(64) > first.getLong(64) ? second : first;
        pages = meta.getLong(56);
        transaction = meta.getLong(64);
        require(pages > 0 && pages < Integer.MAX_VALUE, "its header counts " + pages + " pages");
        require(size >= pages * pageBytes, "it ends after " + size + " of " + pages * pageBytes + " bytes");
        hasHash = size % pageBytes == HASH_BYTES;
        require(hasHash || size % pageBytes == 0, "its size of " + size + " bytes is not that of whole pages");
        if (hasHash) {
            checkHash(size - HASH_BYTES);
        }
        walkPage(
                meta.getLong(32),
                0,
                (key, value, position) ->
                        buckets.put(new String(key, StandardCharsets.ISO_8859_1), new long[] {position, value.length}));
    }

    private static void requireMagic(ByteBuffer first, long size) throws InvalidFileException {
        String start = StandardCharsets.ISO_8859_1
                .decode(first.slice(0, first.limit()))
                .toString();
        if (Stream.of(COMPRESSED).anyMatch(start::startsWith)) {
            throw new InvalidFileException("is compressed; unpack it first");
        } else if (size < BoltFormat.META_BYTES || first.getInt(HEADER_BYTES) != BoltFormat.MAGIC) {
            throw new InvalidFileException(size == 0 ? "is empty" : "does not begin like a snapshot of etcd");
        }
    }

    private static ByteBuffer checkMeta(ByteBuffer meta) throws InvalidFileException {
        require(meta.getLong(72) == BoltFormat.checksum(meta), "the checksum of its header is wrong");
        require(meta.getInt(20) == BoltFormat.VERSION, "its format version is " + meta.getInt(20));
        return meta;
    }

    private void checkHash(long size) throws IOException {
        Hasher hash = Hashing.sha256().newHasher();
        for (long at = 0; at < size; at += PAGE_BYTES_MAX) {
            hash.putBytes(read(at, (int) Math.min(PAGE_BYTES_MAX, size - at)).array());
        }
        require(
                Arrays.equals(hash.hash().asBytes(), read(size, HASH_BYTES).array()),
                "its content does not match the SHA-256 at its end");
    }

    static void require(boolean holds, String otherwise) throws InvalidFileException {
        if (!holds) {
            throw new InvalidFileException("is damaged: " + otherwise);
        }
    }

    /** A running etcd reuses pages, so what was read from its file may mix several states. */
    void requireUnchanged() throws IOException {
        for (long position : new long[] {0, pageBytes}) {
            if (read(position, BoltFormat.META_BYTES).getLong(64) > transaction) {
                throw new InvalidFileException("changed while it was read; stop etcd first");
            }
        }
    }

    boolean hasHash() {
        return hasHash;
    }

    ByteBuffer read(long position, int size) throws IOException {
        ByteBuffer bytes = BoltFormat.buffer(size);
        SortedSpool.readFully(file, bytes, position);
        return bytes;
    }

    /** Visits a bucket, as often as needed. */
    void forEach(String name, Visitor visitor) throws IOException {
        long[] bucket = buckets.get(name);
        if (bucket == null || bucket[1] < BoltFormat.BUCKET_BYTES) {
            throw new InvalidFileException("is damaged or not from etcd: it has no bucket \"" + name + "\"");
        }
        lastKey = new byte[0];
        long root = read(bucket[0], Long.BYTES).getLong(0);
        long inlineBytes = bucket[1] - BoltFormat.BUCKET_BYTES;
        require(root == 0 ? inlineBytes >= HEADER_BYTES : inlineBytes == 0, "the bucket \"" + name + "\" has no root");
        if (root == 0) {
            long position = bucket[0] + BoltFormat.BUCKET_BYTES;
            walk(new Page(position, inlineBytes, read(position, (int) inlineBytes)), 0, visitor);
        } else {
            visited.andNot(pagesOfBuckets.getOrDefault(name, new BitSet()));
            BitSet own = (BitSet) visited.clone();
            walkPage(root, 0, visitor);
            own.xor(visited);
            pagesOfBuckets.put(name, own);
        }
    }

    boolean hasBucket(String name) {
        return buckets.containsKey(name);
    }

    /** A page with its overflow pages, of which the first bytes are in memory. */
    private record Page(long position, long size, ByteBuffer head) {
        void require(boolean holds) throws InvalidFileException {
            if (!holds) {
                BoltReader.require(false, "the page at byte " + position + " is not valid");
            }
        }
    }

    private void walkPage(long id, int depth, Visitor visitor) throws IOException {
        require(id > 1 && id < pages && depth < DEPTH_MAX, "a tree leads to page " + id + " of " + pages);
        ByteBuffer head = read(id * pageBytes, pageBytes);
        long count = 1 + Integer.toUnsignedLong(head.getInt(12));
        Page page = new Page(id * pageBytes, count * pageBytes, head);
        page.require(head.getLong(0) == id
                && id + count <= pages
                && visited.get((int) id, (int) (id + count)).isEmpty());
        visited.set((int) id, (int) (id + count));
        walk(page, depth, visitor);
    }

    private void walk(Page page, int depth, Visitor visitor) throws IOException {
        boolean isLeaf = page.head.getShort(8) == BoltFormat.LEAF;
        int count = Short.toUnsignedInt(page.head.getShort(10));
        page.require((isLeaf || page.head.getShort(8) == BoltFormat.BRANCH) && (count > 0 || (isLeaf && depth == 0)));
        long data = HEADER_BYTES + (long) count * ELEMENT_BYTES;
        ByteBuffer table = BoltFormat.buffer((int) data).put(bytes(page, 0, (int) data));
        for (int at = HEADER_BYTES; at < table.capacity(); at += ELEMENT_BYTES) {
            int fields = isLeaf ? at + Integer.BYTES : at;
            page.require(table.getInt(fields) == data - at);
            byte[] key = bytes(page, data, table.getInt(fields + 4));
            data += key.length;
            if (isLeaf) {
                page.require(Arrays.compareUnsigned(lastKey, key) < 0);
                lastKey = key;
                byte[] value = bytes(page, data, table.getInt(fields + 8));
                visitor.visit(key, value, page.position + data);
                data += value.length;
            } else {
                walkPage(table.getLong(fields + 8), depth + 1, visitor);
            }
        }
    }

    private byte[] bytes(Page page, long offset, int size) throws IOException {
        page.require(size >= 0 && size <= RECORD_BYTES_MAX && offset + size <= page.size);
        if (offset + size > page.head.capacity()) {
            return read(page.position + offset, size).array();
        }
        byte[] bytes = new byte[size];
        page.head.get((int) offset, bytes);
        return bytes;
    }
}
