package io.ringkv.etcd.snapshot;

import com.google.common.hash.Hashing;
import com.google.common.hash.HashingOutputStream;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.ibm.etcd.api.KeyValue;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.AccessRules;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.zip.CRC32C;

/**
 * Turns the keys and leases of one revision into the snapshot of an etcd that is compacted at that revision. etcd
 * stores its keys in the order of their revisions, so they are sorted first.
 */
public final class SnapshotWriter implements Closeable {
    private static final List<String> EMPTY_BUCKETS = List.of("alarm", "cluster", "members", "members_removed");

    private final long revision;
    private final SortedSpool keys;
    private final Runnable beforeKey;

    /** The TTL of each lease, in the order of the bucket. */
    private final SortedMap<Long, Long> leases = new TreeMap<>(Long::compareUnsigned);

    private long newest = 1;

    public SnapshotWriter(long revision, SortedSpool keys) {
        this(revision, keys, () -> {});
    }

    /** @param beforeKey runs whenever a sorted key is read, and may end the work by throwing */
    public SnapshotWriter(long revision, SortedSpool keys, Runnable beforeKey) {
        this.beforeKey = beforeKey;
        this.revision = revision;
        this.keys = keys;
    }

    /**
     * Adds a lease, which gets its whole TTL again in etcd. The file could hold the remaining time, but an etcd without
     * lease checkpoints would then renew the lease only by that much.
     */
    public void addLease(long id, long ttlSeconds) {
        leases.put(id, ttlSeconds);
    }

    /**
     * Adds a key. If its lease has ended since the revision, it gets the shortest TTL, because etcd would keep the key
     * indefinitely.
     */
    public void addKey(KeyValue key) throws IOException {
        if (key.getLease() != 0) {
            leases.putIfAbsent(key.getLease(), KeyspaceMessages.MIN_LEASE_SECONDS);
        }
        newest = Math.max(newest, key.getModRevision());
        keys.add(Longs.toByteArray(key.getModRevision()), key.toByteArray());
    }

    /**
     * Adds a key that the revision itself has deleted, for watches that start there. An empty one stands for deletions
     * that are not known.
     */
    public void addDeletion(ByteString key) throws IOException {
        newest = revision;
        keys.add(
                tombstone(Longs.toByteArray(revision)),
                KeyValue.newBuilder().setKey(key).build().toByteArray());
    }

    private static byte[] tombstone(byte[] revision) {
        return Bytes.concat(revision, new byte[] {EtcdSchema.TOMBSTONE});
    }

    /** What HashKV returns in an etcd that was restored from this snapshot. */
    public int keysHash() throws IOException {
        return hash(Map.of(EtcdSchema.KEYS, this::visitKeys));
    }

    /** Like {@link #keysHash}, but it also covers the leases. */
    public int fullHash() throws IOException {
        return hash(Map.of(EtcdSchema.KEYS, this::visitKeys, EtcdSchema.LEASES, this::visitLeases));
    }

    private static int hash(Map<String, BoltWriter.Bucket> buckets) throws IOException {
        CRC32C hash = new CRC32C();
        for (var bucket : new TreeMap<>(buckets).entrySet()) {
            hash.update(ascii(bucket.getKey()));
            bucket.getValue().forEach((key, value) -> {
                hash.update(key);
                hash.update(value);
            });
        }
        return (int) hash.getValue();
    }

    /**
     * Writes the database. Returns its SHA-256, which completes the snapshot when it is appended.
     *
     * @param users the users, roles and protection of the keyspace
     * @param destination receives the size of the database
     */
    public byte[] write(AccessRules users, LongFunction<OutputStream> destination) throws IOException {
        SortedMap<String, BoltWriter.Bucket> buckets = new TreeMap<>(AuthBuckets.of(users));
        EMPTY_BUCKETS.forEach(name -> buckets.put(name, visitor -> {}));
        buckets.put(EtcdSchema.LEASES, this::visitLeases);
        buckets.put(EtcdSchema.META, this::visitMeta);
        buckets.put(EtcdSchema.KEYS, this::visitKeys);
        // etcdutl takes the revision from the last record, to print it and for --bump-revision.
        if (newest < revision) {
            addDeletion(ByteString.EMPTY);
        }
        BoltWriter.Layout layout = BoltWriter.measure(buckets);
        HashingOutputStream out = new HashingOutputStream(Hashing.sha256(), destination.apply(layout.bytes()));
        BoltWriter.write(buckets, layout, out);
        return out.hash().asBytes();
    }

    private void visitKeys(SortedSpool.Visitor visitor) throws IOException {
        long[] last = {0, 0};
        keys.forEach((modified, key) -> {
            beforeKey.run();
            long main = Longs.fromByteArray(modified);
            last[1] = main == last[0] ? last[1] + 1 : 0;
            last[0] = main;
            byte[] name = EtcdSchema.revision(main, last[1]);
            visitor.visit(modified.length > Long.BYTES ? tombstone(name) : name, key);
        });
    }

    private void visitLeases(SortedSpool.Visitor visitor) throws IOException {
        for (Map.Entry<Long, Long> lease : leases.entrySet()) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            CodedOutputStream message = CodedOutputStream.newInstance(bytes, 32);
            message.writeInt64(EtcdSchema.LEASE_ID, lease.getKey());
            message.writeInt64(EtcdSchema.LEASE_TTL, lease.getValue());
            message.flush();
            visitor.visit(Longs.toByteArray(lease.getKey()), bytes.toByteArray());
        }
    }

    /** A restore replaces the Raft state. It is present because etcd recognizes the files of 3.5 by it. */
    private void visitMeta(SortedSpool.Visitor visitor) throws IOException {
        visitor.visit(ascii("confState"), ascii("{\"voters\":[1],\"auto_leave\":false}"));
        visitor.visit(ascii("consistent_index"), Longs.toByteArray(1));
        if (revision > 1) {
            visitor.visit(ascii(EtcdSchema.FINISHED_COMPACTION), EtcdSchema.revision(revision, 0));
            visitor.visit(ascii(EtcdSchema.SCHEDULED_COMPACTION), EtcdSchema.revision(revision, 0));
        }
        visitor.visit(ascii("term"), Longs.toByteArray(1));
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public void close() throws IOException {
        keys.close();
    }
}
