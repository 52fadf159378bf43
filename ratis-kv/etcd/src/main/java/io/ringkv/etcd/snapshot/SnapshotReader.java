package io.ringkv.etcd.snapshot;

import com.google.common.primitives.Longs;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import com.ibm.etcd.api.KeyValue;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/** Finds the leases and the current keys in a snapshot or database file of etcd, which also holds their history. */
public final class SnapshotReader {
    private static final int POINTER_BYTES = Long.BYTES + Integer.BYTES;

    /** A keyspace takes no higher revision. */
    private static final int REVISION_BITS = 62;

    private final BoltReader file;

    /** For each change of a key, the position and size of its record in the file; nothing for a deletion. */
    private final SortedSpool changes;

    private final List<Entry> leases = new ArrayList<>();
    private long revision = 1;
    private long lastChanged = 1;
    private LastDeletions deletions = new LastDeletions();

    /** Reads and checks the whole file. The caller closes both arguments. */
    public SnapshotReader(FileChannel channel, SortedSpool changes) throws IOException {
        this.file = new BoltReader(channel);
        this.changes = changes;
        try {
            file.forEach(EtcdSchema.META, (key, value, position) -> readMeta(key, value));
            file.forEach(EtcdSchema.LEASES, (key, value, position) -> readLease(key, value));
            file.forEach(EtcdSchema.KEYS, this::readChange);
        } catch (InvalidProtocolBufferException e) {
            BoltReader.require(false, "a record cannot be parsed");
        }
    }

    /** If the failure is a fault of the file's content, its message continues "The file ...". */
    public static boolean isInvalidContent(IOException failure) {
        return failure instanceof BoltReader.InvalidFileException;
    }

    /** A compaction may have removed the last revisions, if they were deletions. */
    private void readMeta(byte[] key, byte[] value) throws IOException {
        revision = Math.max(revision, compactionOf(key, value));
    }

    /** The revision in a record of the bucket meta that tells of a compaction, or else 0. */
    static long compactionOf(byte[] key, byte[] value) throws IOException {
        String name = new String(key, StandardCharsets.ISO_8859_1);
        return name.equals(EtcdSchema.FINISHED_COMPACTION) || name.equals(EtcdSchema.SCHEDULED_COMPACTION)
                ? revisionOf(value)
                : 0;
    }

    static long revisionOf(byte[] key) throws IOException {
        BoltReader.require(
                (key.length == EtcdSchema.REVISION_BYTES || isTombstone(key))
                        && Longs.fromByteArray(key) >>> REVISION_BITS == 0
                        && key[Long.BYTES] == '_',
                "a revision is not valid");
        return Longs.fromByteArray(key);
    }

    static boolean isTombstone(byte[] key) {
        return key.length == EtcdSchema.REVISION_BYTES + 1 && key[EtcdSchema.REVISION_BYTES] == EtcdSchema.TOMBSTONE;
    }

    private void readLease(byte[] key, byte[] value) throws IOException {
        UnknownFieldSet lease = UnknownFieldSet.parseFrom(value);
        long id = number(lease, EtcdSchema.LEASE_ID);
        long ttl = Math.max(KeyspaceMessages.MIN_LEASE_SECONDS, number(lease, EtcdSchema.LEASE_TTL));
        long remaining = number(lease, EtcdSchema.LEASE_REMAINING_TTL);
        BoltReader.require(
                id != 0 && Arrays.equals(key, Longs.toByteArray(id)) && ttl <= KeyspaceMessages.MAX_LEASE_SECONDS,
                "a lease is not valid");
        leases.add(KeyspaceMessages.leaseEntry(
                KeyspaceMessages.leaseBytes(id), ttl, 1_000 * (remaining > 0 ? Math.min(remaining, ttl) : ttl)));
    }

    private static long number(UnknownFieldSet message, int field) {
        List<Long> values = message.getField(field).getVarintList();
        return values.isEmpty() ? 0 : values.get(0);
    }

    private void readChange(byte[] key, byte[] value, long position) throws IOException {
        long main = revisionOf(key);
        revision = Math.max(revision, main);
        if (main > lastChanged) {
            lastChanged = main;
            deletions = new LastDeletions();
        }
        if (value.length == 0) {
            // It only sets the revision, as after a restore with --bump-revision. As a tombstone, it stands for any
            // deletions.
            deletions = isTombstone(key) ? LastDeletions.unknown() : deletions;
            return;
        }
        KeyValue change = KeyValue.parseFrom(value);
        boolean isValidPut = change.getModRevision() == main
                && change.getCreateRevision() > 0
                && change.getCreateRevision() <= main
                && change.getVersion() > 0;
        if (change.getKey().isEmpty()
                || change.getUnknownFields().getSerializedSize() > 0
                || !(isValidPut || isTombstone(key))) {
            BoltReader.require(false, "the record of revision " + main + " is not valid");
        }
        if (isTombstone(key)) {
            deletions.add(change.getKey());
        }
        changes.add(
                change.getKey().toByteArray(),
                isTombstone(key)
                        ? new byte[0]
                        : ByteBuffer.allocate(POINTER_BYTES)
                                .putLong(position)
                                .putInt(value.length)
                                .array());
    }

    public long revision() {
        return revision;
    }

    public LastDeletions lastDeletions() {
        return lastChanged == revision ? deletions : LastDeletions.unknown();
    }

    /** Whether the file ends with a SHA-256, without which a changed byte in a key or value cannot be noticed. */
    public boolean hasHash() {
        return file.hasHash();
    }

    /** Whether the file has users or roles. */
    public boolean hasUsers() throws IOException {
        return AuthBuckets.hasUsers(file);
    }

    /** Reads the users and roles, and whether authentication is enabled. */
    public AccessRules users() throws IOException {
        return AuthBuckets.read(file);
    }

    /** The leases, as {@link KeyspaceMessages#leaseEntry} describes them. */
    public List<Entry> leases() {
        return List.copyOf(leases);
    }

    /** Visits the keys that exist at the revision, in their order. */
    public void forEachKey(Consumer<KeyValue> keys) throws IOException {
        byte[][] latest = {new byte[0], new byte[0]};
        changes.forEach((key, pointer) -> {
            if (!Arrays.equals(key, latest[0])) {
                visit(latest[1], keys);
            }
            latest[0] = key;
            latest[1] = pointer;
        });
        visit(latest[1], keys);
        file.requireUnchanged();
    }

    private void visit(byte[] pointer, Consumer<KeyValue> keys) throws IOException {
        if (pointer.length > 0) {
            ByteBuffer fields = ByteBuffer.wrap(pointer);
            keys.accept(KeyValue.parseFrom(
                    file.read(fields.getLong(), fields.getInt()).array()));
        }
    }
}
