package io.ringkv.mirror;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.ringkv.client.backup.RecordDigest;
import io.ringkv.client.keyspace.KeyspacePager;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.MirrorStep.Revision;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Brings a keyspace forward to a revision of its source, and compares the two. Several processes may do so at once,
 * because the shard applies each revision only once. The methods block.
 */
final class Replay {
    /** A revision with more changes is sent alone, and its deletions as spans. */
    private static final int LARGE_CHANGES = 4_000;

    private static final int LEASES_PER_STEP = 4_000;

    /** So few leases are all read again, because an id may have been granted again with another TTL. */
    private static final int FEW_LEASES = 256;

    private static final Set<ErrorCode> TOO_LARGE = Set.of(ErrorCode.TXN_TOO_LARGE, ErrorCode.FRAME_TOO_LARGE);

    private final MirrorSource source;
    private final MirrorTarget target;
    private final long id;
    private final long owner;

    /** The leases whose TTL was sent, or which have ended in the source. */
    private Set<Long> leases = new HashSet<>();

    private long revision;

    /** @param owner the following process, or 0 */
    Replay(MirrorSource source, MirrorTarget target, KeyspaceRecord keyspace, long owner) {
        this.source = source;
        this.target = target;
        this.id = keyspace.getId();
        this.revision = keyspace.getRevision();
        this.owner = owner;
    }

    /** The keyspace has at least this revision. */
    long revision() {
        return revision;
    }

    /** Continues after what another process has applied meanwhile. */
    void skipApplied() {
        KeyspaceRecord keyspace = target.describe();
        if (keyspace.getId() == id) {
            revision = keyspace.getRevision();
        }
    }

    void catchUp(long wanted) {
        while (revision < wanted) {
            Deque<Revision> pending = new ArrayDeque<>(source.revisions(revision, wanted));
            while (!pending.isEmpty()) {
                long reached = isLarge(pending.getFirst())
                        ? sendAlone(pending.getFirst())
                        : sendSmall(pending.stream()
                                .takeWhile(each -> !isLarge(each))
                                .toList());
                while (!pending.isEmpty() && pending.getFirst().getNumber() <= reached) {
                    revision = pending.removeFirst().getNumber();
                }
            }
        }
    }

    private static boolean isLarge(Revision revision) {
        return revision.getChangesCount() > LARGE_CHANGES || revision.getSerializedSize() > RevisionBatch.BYTES;
    }

    /** Few deletions may still replace more bytes than one step allows. */
    private long sendSmall(List<Revision> revisions) {
        try {
            return send(revisions);
        } catch (RingKvException e) {
            if (!TOO_LARGE.contains(e.code())) {
                throw e;
            }
            return sendAlone(revisions.get(0));
        }
    }

    private long sendAlone(Revision revision) {
        try {
            boolean deletesMany = revision.getChangesList().stream()
                            .filter(change -> change.getVersion() == 0)
                            .count()
                    > LARGE_CHANGES;
            if (!deletesMany) {
                return send(List.of(revision));
            }
        } catch (RingKvException e) {
            if (!TOO_LARGE.contains(e.code())) {
                throw e;
            }
        }
        try {
            return send(List.of(withSpans(revision)));
        } catch (RingKvException e) {
            throw TOO_LARGE.contains(e.code())
                    ? new DivergedException(
                            "Revision " + revision.getNumber() + " of the source is too large for one step")
                    : e;
        }
    }

    private long send(List<Revision> revisions) {
        Set<Long> unknown = revisions.stream()
                .flatMap(each -> each.getChangesList().stream())
                .map(change -> KeyspaceMessages.leaseId(change.getLease()))
                .filter(lease -> lease != 0 && !leases.contains(lease))
                .collect(Collectors.toSet());
        try {
            long reached = send(MirrorStep.Changes.newBuilder()
                    .addAllLeases(source.lookUp(unknown))
                    .addAllRevisions(revisions));
            leases.addAll(unknown);
            return reached;
        } catch (RingKvException e) {
            throw e.code() == ErrorCode.RESTORE_MISMATCH
                    ? new DivergedException("Revision " + revisions.get(0).getNumber()
                            + " of the source does not follow from the mirror's keys")
                    : e;
        }
    }

    private long send(MirrorStep.Changes.Builder changes) {
        return target.send(id, MirrorStep.newBuilder().setOwner(owner).setChanges(changes));
    }

    /**
     * Events name each deleted key. The mirror's former keys tell which ranges or which lease they were, so that the
     * shard can sweep them.
     */
    private Revision withSpans(Revision revision) {
        Revision.Builder result = revision.toBuilder().clearChanges();
        NavigableSet<ByteString> deleted = new TreeSet<>(KeyspaceMessages.KEY_ORDER);
        for (Entry change : revision.getChangesList()) {
            if (change.getVersion() == 0) {
                deleted.add(change.getKey());
            } else {
                result.addChanges(change);
            }
        }
        if (deleted.isEmpty()) {
            return revision;
        }
        KeySpan all = KeyspaceMessages.span(deleted.first(), deleted.last().concat(KeyspaceMessages.ZERO));
        Set<ByteString> deletedLeases = new HashSet<>();
        Set<ByteString> keptLeases = new HashSet<>(Set.of(ByteString.EMPTY));
        boolean[] isInRun = {false};
        KeyspacePager keys = new KeyspacePager(
                all.getStart(),
                start -> target.calls.read(KeyspacePager.continued(id, revision.getNumber() - 1)
                        .setRange(KeyspaceReadOp.Range.newBuilder()
                                .setSpan(KeyspaceMessages.span(start, all.getEnd()))
                                .setKeysOnly(true)
                                .setLimit(Integer.MAX_VALUE))));
        SourceCluster.forEach(keys, key -> {
            boolean isDeleted = deleted.contains(key.getKey());
            (isDeleted ? deletedLeases : keptLeases).add(key.getLease());
            if (isDeleted && !isInRun[0]) {
                result.addSpansBuilder().getSpanBuilder().setStart(key.getKey());
            }
            if (isDeleted) {
                result.getSpansBuilder(result.getSpansCount() - 1)
                        .getSpanBuilder()
                        .setEnd(key.getKey().concat(KeyspaceMessages.ZERO));
            }
            isInRun[0] = isDeleted;
        });
        if (result.getSpansCount() > 1
                && deletedLeases.size() == 1
                && Collections.disjoint(deletedLeases, keptLeases)) {
            result.clearSpans()
                    .addSpansBuilder()
                    .setSpan(all)
                    .setLease(deletedLeases.iterator().next());
        }
        return result.build();
    }

    /**
     * Gives the keyspace the leases of the source. It lists its own first, so that a lease which the source then lacks
     * has ended.
     *
     * @param readsAll whether to read the TTLs of the known leases again, however many there are
     * @return whether it had to change nothing
     */
    boolean syncLeases(boolean readsAll) {
        Map<Long, Entry> own = new HashMap<>();
        SourceCluster.forEach(
                KeyspacePager.ofLeases(target.calls::read, id, 0),
                lease -> own.put(KeyspaceMessages.leaseId(lease.getLease()), lease));
        boolean trustsOwn = !readsAll && own.size() > FEW_LEASES;
        // The shard gives the shortest TTL to a lease that it was not told about.
        List<Entry> listed = source.leases(lease -> trustsOwn
                && own.containsKey(lease)
                && own.get(lease).getVersion() != KeyspaceMessages.MIN_LEASE_SECONDS);
        List<Entry> changed = new ArrayList<>();
        leases = new HashSet<>();
        for (Entry lease : listed) {
            leases.add(KeyspaceMessages.leaseId(lease.getLease()));
            Entry stored = own.remove(KeyspaceMessages.leaseId(lease.getLease()));
            if (stored == null
                    || (lease.getVersion() != 0
                            && (lease.getVersion() != stored.getVersion()
                                    || KeyspaceMessages.ownerOf(lease) != KeyspaceMessages.ownerOf(stored)))) {
                changed.add(lease);
            }
        }
        Lists.partition(changed, LEASES_PER_STEP)
                .forEach(some -> send(MirrorStep.Changes.newBuilder().addAllLeases(some)));
        Iterables.partition(own.keySet(), LEASES_PER_STEP)
                .forEach(some -> send(MirrorStep.Changes.newBuilder().addAllEndedLeases(some)));
        return changed.isEmpty() && own.isEmpty();
    }

    /** Takes the oldest revision that the source can read. */
    void compact(long oldest) {
        send(MirrorStep.Changes.newBuilder().setCompact(oldest));
    }

    /**
     * Reads all keys of both sides at {@link #revision}, and throws {@link DivergedException} unless they are equal.
     */
    void compare() {
        RecordDigest[] digests = {RecordDigest.EMPTY, RecordDigest.EMPTY};
        source.readKeys(revision, key -> digests[0] = digests[0].plus(key));
        SourceCluster.forEach(
                KeyspacePager.ofKeys(target.calls::read, id, revision, KeyspaceMessages.ZERO),
                key -> digests[1] = digests[1].plus(key));
        requireEqual(digests[0], digests[1]);
    }

    /** The same for the number of keys alone. */
    void compareCounts() {
        requireEqual(
                source.countKeys(revision) + " keys", SourceCluster.countKeys(target.calls, id, revision) + " keys");
    }

    private void requireEqual(Object ofSource, Object ofMirror) {
        if (!ofSource.equals(ofMirror)) {
            throw new DivergedException(
                    "At revision " + revision + ", the source has " + ofSource + ", and the mirror " + ofMirror);
        }
    }
}
