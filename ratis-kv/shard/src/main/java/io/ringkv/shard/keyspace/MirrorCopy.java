package io.ringkv.shard.keyspace;

import com.google.protobuf.ByteString;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecord.State;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.shard.InternalKey;
import io.ringkv.shardlog.Protobuf;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Stores a new copy of a mirror's source beside the mirror's records, and then puts it in their place. A part is stored
 * like that of an {@linkplain Uploads upload}, but without a deadline.
 *
 * <p>Invariant: readers and a forced promotion find either the whole former state or the whole copy. Once the copy is
 * complete, the shard installs it without any client, and the keyspace is closed until then.
 */
final class MirrorCopy {
    // The limits here decide the result of a log, so a change needs a new feature level.
    private static final int PURGE_RECORDS = 20_000;

    /** A part has about 256 KiB. */
    private static final int PARTS_PER_STEP = 4;

    private static final byte[] PARTS = InternalKey.of(InternalKey.INTENT, 1);
    private static final byte[] PARTS_END = InternalKey.of(InternalKey.INTENT, 2);

    private final Keyspace keyspace;

    MirrorCopy(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    private KeyspaceMirror.Builder mirror() {
        return keyspace.description.getMirrorBuilder();
    }

    void begin(KeyspaceMirror.Copy copy) {
        if (mirror().getCopy().getId() != copy.getId()) {
            KeyspaceRefusedException.unless(
                    mirror().getParts() == 0 && keyspace.is(State.OPEN), ErrorCode.CONDITION_FAILED);
            KeyspaceRefusedException.unless(!mayWipe(copy), ErrorCode.SAFETY_REFUSED);
            mirror().setCopy(copy.toBuilder().clearComplete().clearPurged().clearFormerUsers());
        }
    }

    /**
     * A process of release 0.6 sends no limits, and copies any source. It may only bring a later state of the same
     * keyspace.
     */
    private boolean mayWipe(KeyspaceMirror.Copy copy) {
        long history = mirror().getSource().getHistory();
        return Feature.LINEAGES.isActive(keyspace.changes.meta().level())
                && !copy.hasLimits()
                && (history == 0
                        || history != copy.getSource().getHistory()
                        || copy.getRevision() < keyspace.description.getRevision());
    }

    /**
     * Until the copy is completed or discarded, no client can meet the keys of one state with the users of the other.
     */
    void close(KeyspaceMirror.Copy copy) {
        KeyspaceRefusedException.unless(
                mirror().hasCopy() && mirror().getCopy().getId() == copy.getId() && copy.getFormerUsers() != 0,
                ErrorCode.CONDITION_FAILED);
        mirror().getCopyBuilder().setFormerUsers(copy.getFormerUsers());
        keyspace.description.setState(State.LOADING);
    }

    void add(MirrorStep.Part part) {
        int stored = mirror().getParts();
        KeyspaceRefusedException.unless(
                mirror().hasCopy()
                        && mirror().getCopy().getId() == part.getCopy()
                        && (part.hasLoad() ? part.getIndex() <= stored : part.getIndex() == stored),
                ErrorCode.CONDITION_FAILED);
        if (!part.hasLoad()) {
            complete();
        } else if (part.getIndex() == stored) {
            KeyspaceRefusedException.unless(
                    part.getLoad().getEntriesList().stream()
                            .allMatch(entry ->
                                    entry.getModRevision() <= mirror().getCopy().getRevision()),
                    ErrorCode.INVALID_ARGUMENT);
            ByteBuffer record = ByteBuffer.allocate(Long.BYTES + part.getLoad().getSerializedSize());
            keyspace.set(
                    InternalKey.of(InternalKey.INTENT, 1, InternalKey.number(stored)),
                    record.putLong(0).put(part.getLoad().toByteArray()).array());
            mirror().setParts(stored + 1);
        }
    }

    /** Abandons the copy, and deletes some of its parts. */
    void discard() {
        mirror().clearCopy();
        keyspace.description.setState(State.OPEN);
        takeParts(load -> {});
    }

    private void takeParts(Consumer<KeyspaceAdminOp.Load> loads) {
        var parts = keyspace.first(PARTS_PER_STEP, PARTS, PARTS_END);
        for (Map.Entry<byte[], byte[]> part : parts) {
            byte[] record = part.getValue();
            loads.accept(Protobuf.stored(
                    KeyspaceAdminOp.Load.parser(), Arrays.copyOfRange(record, Long.BYTES, record.length)));
            keyspace.change(part.getKey(), record, null);
        }
        mirror().setParts(parts.isEmpty() ? 0 : Math.max(0, mirror().getParts() - parts.size()));
    }

    private void complete() {
        KeyspaceMirror.Copy copy = mirror().getCopyBuilder().setComplete(true).build();
        mirror().setSource(copy.getSource());
        keyspace.description
                .mergeLimits(copy.getLimits())
                .setId(copy.getId())
                .setState(State.LOADING)
                .clearPins()
                .clearSweeps()
                .clearSweepMillis()
                .clearTrimFrom()
                .clearNextFloor();
        startAt(copy.getRevision(), copy.getLacksEvents());
        install();
    }

    /** Begins the history at a revision of the source, even if the name has had higher ones. */
    void startAt(long revision, boolean lacksEvents) {
        keyspace.description
                .setRevision(revision)
                .setCompacted(revision == 1 ? -1 : revision)
                .setFloor(lacksEvents ? revision : revision - 1)
                .setTrimmed(revision - 1);
    }

    /** Deletes some former records or loads some parts, and asks for a cleanup unless the keyspace has opened. */
    void install() {
        KeyspaceRecord.Builder description = keyspace.description;
        if (mirror().getCopy().getPurged() || purge()) {
            mirror().getCopyBuilder().setPurged(true);
            takeParts(load -> new KeyspaceLifecycle(keyspace)
                    .apply(KeyspaceAdminOp.newBuilder()
                            .setId(description.getId())
                            .setLoad(load)
                            .build()));
            if (mirror().getParts() == 0) {
                mirror().clearCopy();
                description.setState(State.OPEN).clearPurgeFrom().clearCleanupMillis();
                return;
            }
        }
        keyspace.cleanUpIn(0);
    }

    /** Returns whether only the parts are left. */
    private boolean purge() {
        return purge(new byte[0], PARTS) && purge(PARTS_END, new byte[] {InternalKey.KEYSPACE});
    }

    private boolean purge(byte[] start, byte[] end) {
        byte[] position = keyspace.description.getPurgeFrom().toByteArray();
        if (Arrays.compareUnsigned(position, end) >= 0) {
            return true;
        }
        var records =
                keyspace.first(PURGE_RECORDS, Arrays.compareUnsigned(position, start) > 0 ? position : start, end);
        for (Map.Entry<byte[], byte[]> record : records) {
            keyspace.set(record.getKey(), null);
            keyspace.description.setPurgeFrom(ByteString.copyFrom(record.getKey()));
        }
        return records.size() < PURGE_RECORDS && keyspace.budget.hasRoom();
    }
}
