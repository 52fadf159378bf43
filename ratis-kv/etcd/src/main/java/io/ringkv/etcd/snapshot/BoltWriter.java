package io.ringkv.etcd.snapshot;

import static io.ringkv.etcd.snapshot.BoltFormat.ELEMENT_BYTES;
import static io.ringkv.etcd.snapshot.BoltFormat.HEADER_BYTES;

import io.ringkv.common.file.SortedSpool;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/** Writes a bbolt file from front to back. It holds one unfinished page for each level of a tree. */
@SuppressWarnings("ByteBufferBackingArray") // BoltFormat.buffer allocates whole arrays
final class BoltWriter {
    private static final int PAGE_BYTES = 4096;
    private static final int FANOUT = 100;
    private static final int FREELIST_PAGE = 2;

    /** The records of a bucket, in the order of their keys. They must be the same each time. */
    interface Bucket {
        void forEach(SortedSpool.Visitor visitor) throws IOException;
    }

    /** An element of a leaf, or with a child of a branch. */
    @SuppressWarnings("ArrayRecordComponent") // never compared or hashed
    private record Element(byte[] key, byte[] value, long child) {
        int bytes() {
            return ELEMENT_BYTES + key.length + value.length;
        }
    }

    private final OutputStream out;
    private long pages = FREELIST_PAGE + 1;

    /** The unfinished pages of the current tree, the leaf first. */
    private final List<List<Element>> levels = new ArrayList<>();

    private int leafBytes;

    private BoltWriter(OutputStream out) {
        this.out = out;
    }

    /** The size of a file, and where its tree begins. The first pages need both, so the records are read twice. */
    record Layout(long root, long pages) {
        long bytes() {
            return pages * PAGE_BYTES;
        }
    }

    static Layout measure(SortedMap<String, Bucket> buckets) throws IOException {
        BoltWriter dryRun = new BoltWriter(OutputStream.nullOutputStream());
        return new Layout(dryRun.writeBuckets(buckets), dryRun.pages);
    }

    static void write(SortedMap<String, Bucket> buckets, Layout layout, OutputStream out) throws IOException {
        for (int id = 0; id < FREELIST_PAGE; id++) {
            ByteBuffer meta = header(BoltFormat.buffer(PAGE_BYTES), id, BoltFormat.META, 0, 0)
                    .putInt(BoltFormat.MAGIC)
                    .putInt(BoltFormat.VERSION)
                    .putInt(PAGE_BYTES)
                    .putInt(0)
                    .putLong(layout.root)
                    .putLong(0)
                    .putLong(FREELIST_PAGE)
                    .putLong(layout.pages)
                    .putLong(id);
            out.write(meta.putLong(BoltFormat.checksum(meta)).array());
        }
        out.write(header(BoltFormat.buffer(PAGE_BYTES), FREELIST_PAGE, BoltFormat.FREELIST, 0, 0)
                .array());
        new BoltWriter(out).writeBuckets(buckets);
    }

    private static ByteBuffer header(ByteBuffer page, long id, short type, int count, int overflow) {
        return page.putLong(id).putShort(type).putShort((short) count).putInt(overflow);
    }

    private long writeBuckets(SortedMap<String, Bucket> buckets) throws IOException {
        List<Element> roots = new ArrayList<>();
        for (Map.Entry<String, Bucket> bucket : buckets.entrySet()) {
            byte[] description = BoltFormat.buffer(BoltFormat.BUCKET_BYTES)
                    .putLong(writeTree(bucket.getValue()))
                    .array();
            roots.add(new Element(bucket.getKey().getBytes(StandardCharsets.US_ASCII), description, 0));
        }
        return writePage(BoltFormat.LEAF, BoltFormat.IS_BUCKET, roots);
    }

    private long writeTree(Bucket bucket) throws IOException {
        levels.clear();
        levels.add(new ArrayList<>());
        leafBytes = HEADER_BYTES;
        bucket.forEach((key, value) -> addToLeaf(new Element(key, value, 0)));
        int level = 0;
        for (; level < levels.size() - 1; level++) {
            finish(level, levels.get(level).size());
        }
        return writePage(level == 0 ? BoltFormat.LEAF : BoltFormat.BRANCH, 0, levels.get(level));
    }

    /** As in bbolt, a leaf takes two records however large they are. It then fills its last page. */
    private void addToLeaf(Element record) throws IOException {
        List<Element> leaf = levels.get(0);
        if (leaf.size() > 1 && pagesFor(leafBytes + record.bytes()) > pagesFor(leafBytes)) {
            finish(0, leaf.size());
            leafBytes = HEADER_BYTES;
        }
        leaf.add(record);
        leafBytes += record.bytes();
    }

    /** Writes the first elements of a level as a page, and enters that page in the level above. */
    private void finish(int level, int count) throws IOException {
        List<Element> elements = levels.get(level).subList(0, count);
        long page = writePage(level == 0 ? BoltFormat.LEAF : BoltFormat.BRANCH, 0, elements);
        if (levels.size() == level + 1) {
            levels.add(new ArrayList<>());
        }
        List<Element> parent = levels.get(level + 1);
        parent.add(new Element(elements.get(0).key, new byte[0], page));
        elements.clear();
        // Two elements stay behind, because bbolt panics when it rebalances the only child of a branch.
        if (parent.size() == FANOUT + 2) {
            finish(level + 1, FANOUT);
        }
    }

    private long writePage(short type, int flags, List<Element> elements) throws IOException {
        int bytes = HEADER_BYTES + elements.stream().mapToInt(Element::bytes).sum();
        long id = pages;
        pages += pagesFor(bytes);
        ByteBuffer table = BoltFormat.buffer(HEADER_BYTES + elements.size() * ELEMENT_BYTES);
        header(table, id, type, elements.size(), pagesFor(bytes) - 1);
        int data = table.capacity();
        for (Element element : elements) {
            int offset = data - table.position();
            if (type == BoltFormat.LEAF) {
                table.putInt(flags).putInt(offset).putInt(element.key.length).putInt(element.value.length);
            } else {
                table.putInt(offset).putInt(element.key.length).putLong(element.child);
            }
            data += element.key.length + element.value.length;
        }
        out.write(table.array());
        for (Element element : elements) {
            out.write(element.key);
            out.write(element.value);
        }
        out.write(new byte[pagesFor(bytes) * PAGE_BYTES - bytes]);
        return id;
    }

    private static int pagesFor(int bytes) {
        return (bytes + PAGE_BYTES - 1) / PAGE_BYTES;
    }
}
