package io.ringkv.server.storage.mapdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.mapdb.BTreeMap;
import org.mapdb.CC;
import org.mapdb.DB;
import org.mapdb.StoreDirect;

/**
 * Invariant: the tree stays one that MapDB can read and write, and the other way round. Earlier releases write stores
 * through MapDB, so the two take turns here as they do in an upgrade and a rollback.
 */
class RecordTreeTest {

    private final NavigableMap<byte[], Object> expected = new TreeMap<>(Arrays::compareUnsigned);

    @Test
    void takesTurnsWithMapDb() {
        for (long seed = 0; seed < 24; seed++) {
            Random random = new Random(seed);
            expected.clear();
            int range = 1 + random.nextInt(seed % 4 == 0 ? 20 : 1_500);
            String prefix = "k".repeat(random.nextInt(3) * random.nextInt(150));
            for (int i = random.nextInt(range); i > 0; i--) {
                expected.put(key(prefix, random, range), cell(random));
            }
            try (DB db = newDb()) {
                ChecksummedStore store = (ChecksummedStore) db.getStore();
                long rootRecid = load(db, store, seed % 2 == 0);
                for (int turn = 0; turn < 4; turn++) {
                    BTreeMap<byte[], Object> map = open(store, rootRecid);
                    RecordTree tree = new RecordTree(store, map);
                    for (int i = random.nextInt(600); i > 0; i--) {
                        byte[] key = key(prefix, random, range);
                        Object cell = cell(random);
                        boolean removes = random.nextInt(3) == 0;
                        Object former = turn % 2 == 0
                                ? removes ? tree.remove(key) : tree.put(key, cell)
                                : removes ? map.remove(key) : map.put(key, cell);
                        assertThat(former)
                                .as("seed %d", seed)
                                .isEqualTo(removes ? expected.remove(key) : expected.put(key, cell));
                    }
                    assertContents(new RecordTree(store, map), key(prefix, random, range), seed);
                }
            }
        }
    }

    private DB newDb() {
        StoreDirect memory = new StoreDirect(
                null,
                CC.DEFAULT_MEMORY_VOLUME_FACTORY,
                false,
                0,
                true,
                0,
                CC.PAGE_SIZE,
                0,
                false,
                false,
                false,
                true,
                false,
                false);
        return new DB(new ChecksummedStore(memory), false, true, getClass().getClassLoader(), 0);
    }

    /** Loads the expected records with the builder, or with MapDB's data pump; returns where the root is recorded. */
    private long load(DB db, ChecksummedStore store, boolean withBuilder) {
        DB.TreeMapMaker<byte[], Object> maker =
                db.treeMap("tree", new KeySerializer(), new CellSerializer()).maxNodeSize(TreeNode.SPLIT_KEYS);
        if (!withBuilder) {
            DB.TreeMapSink<byte[], Object> sink = maker.createFromSink();
            expected.forEach(sink::put);
            return sink.create().getRootRecidRecid();
        }
        BTreeMap<byte[], Object> map = maker.create();
        TreeBuilder builder = new TreeBuilder(store, new RecordTree(store, map));
        expected.forEach(builder::add);
        builder.finish();
        return map.getRootRecidRecid();
    }

    private static BTreeMap<byte[], Object> open(ChecksummedStore store, long rootRecid) {
        KeySerializer keys = new KeySerializer();
        return new BTreeMap<>(
                keys, new CellSerializer(), rootRecid, store, true, TreeNode.SPLIT_KEYS, keys, true, 0, true, null);
    }

    private void assertContents(RecordTree tree, byte[] from, long seed) {
        expected.forEach(
                (key, cell) -> assertThat(tree.get(key)).as("seed %d", seed).isEqualTo(cell));
        Iterator<? extends Map.Entry<byte[], Object>> entries = tree.entries(from);
        expected.tailMap(from, true)
                .keySet()
                .forEach(key ->
                        assertThat(entries.next().getKey()).as("seed %d", seed).isEqualTo(key));
        assertThat(entries.hasNext()).as("seed %d", seed).isFalse();
    }

    /** Keys of different lengths, some a prefix of others. */
    private static byte[] key(String prefix, Random random, int range) {
        return (prefix + Integer.toString(random.nextInt(range), 5)).getBytes(StandardCharsets.US_ASCII);
    }

    private static Object cell(Random random) {
        byte[] record = new byte[random.nextInt(300)];
        random.nextBytes(record);
        return random.nextInt(5) == 0 ? (Object) (random.nextLong() >>> 8) : record;
    }
}
