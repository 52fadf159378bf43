package io.ringkv.mirror;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.mirror.plan.Head;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Makes the copies from which a keyspace follows its source. The methods block. */
public final class MirrorCopies {
    /**
     * A watcher resumes after the last event that it has seen, so a first copy begins so many revisions back if the
     * source has them.
     */
    private static final long HISTORY_REVISIONS = 100_000;

    private final MirrorSource source;
    private final MirrorTarget target;

    public MirrorCopies(MirrorSource source, MirrorTarget target) {
        this.source = source;
        this.target = target;
    }

    /** An imported keyspace, and whether it begins one revision after its source. */
    public record Imported(KeyspaceRecord keyspace, boolean skipsRevision) {}

    /**
     * An import is a mirror that ends once it has caught up. It records no role and raises no fence, and stays closed
     * until then.
     *
     * @param users checks the users, and returns the step that installs them
     */
    public Imported importAll(KeyspaceLimits limits, boolean allowsWrites, Supplier<Runnable> users) {
        Head head = source.head();
        target.requireOther(head);
        Optional<List<ByteString>> deleted = source.deletionsAt(head.revision()).keys();
        KeyspaceAdminOp.Create create = KeyspaceAdminOp.Create.newBuilder()
                .setLoadRevision(head.revision() + (deleted.isEmpty() ? 1 : 0))
                .setLimits(limits)
                .build();
        try {
            long id = target.copy.fill(
                    new SourceCopy(source, head.revision(), allowsWrites),
                    create,
                    deleted.orElse(List.of()),
                    users.get());
            KeyspaceRecord filled = target.describe();
            // Under other numbers, the revisions of the source cannot follow.
            if (filled.getRevision() == head.revision()) {
                catchUp(filled, 0);
            }
            return new Imported(target.copy.open(id, limits, 0), deleted.isEmpty());
        } catch (DivergedException e) {
            throw RingKvException.builder(ErrorCode.UNAVAILABLE)
                    .sentence(e.sentence())
                    .advice("Import again, and check that nothing compacts etcd meanwhile")
                    .build();
        } finally {
            source.disconnect();
        }
    }

    private void catchUp(KeyspaceRecord filled, long owner) {
        Replay replay = new Replay(source, target, filled, owner);
        replay.catchUp(source.head().revision());
        if (replay.revision() > filled.getRevision()) {
            replay.syncLeases(false);
        }
    }

    /**
     * Creates the mirror, which opens once it has caught up. Watchers can resume from the compacted revision of the
     * returned record, or from any revision if that is -1.
     *
     * @param withHistory whether to begin at an earlier revision, which the source may compact sooner
     * @param whileClosed runs once the keyspace is created
     */
    KeyspaceRecord first(
            Head head, KeyspaceMirror mirror, KeyspaceLimits limits, boolean withHistory, Runnable whileClosed) {
        long start =
                withHistory ? source.historyFrom(Math.max(1, head.revision() - HISTORY_REVISIONS)) : head.revision();
        Optional<List<ByteString>> deleted = source.deletionsAt(start).keys();
        KeyspaceAdminOp.Create create = KeyspaceAdminOp.Create.newBuilder()
                .setLoadRevision(start)
                .setLimits(limits)
                .setMirror(mirror)
                .setLacksEvents(deleted.isEmpty())
                .build();
        long id = target.copy.fill(new SourceCopy(source, start, true), create, deleted.orElse(List.of()), whileClosed);
        catchUp(target.describe(), mirror.getOwner());
        return target.copy.open(id, limits, 0);
    }
}
