package io.ringkv.client.operation;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.Reply;

/**
 * A position in the history of a shard or a keyspace, from which watches, backups, undo and snapshots read the next
 * page of changes. For RingKV's own servers and tools; not API.
 *
 * <p>Invariant: the pages from successive cursors have each change exactly once and in order, however large a revision
 * is. A page may end inside a revision, and the next one then continues there and ends with that revision at the
 * latest.
 *
 * @param revision all changes up to it have been read
 * @param skip how many changes of the next revision have been read
 * @param sweptFrom in a keyspace, the first key that a large deletion in the next revision has yet to report; otherwise
 *     empty
 */
public record ChangeCursor(long revision, int skip, ByteString sweptFrom) {
    public static ChangeCursor after(long revision) {
        return new ChangeCursor(revision, 0, ByteString.EMPTY);
    }

    /** The position after a page of a shard. */
    public static ChangeCursor after(Reply reply, ChangesResult page) {
        return new ChangeCursor(reply.getRevision(), page.getSkip(), ByteString.EMPTY);
    }

    /** The position after a page of a keyspace. */
    public static ChangeCursor after(KeyspacePage page) {
        return new ChangeCursor(page.getThrough(), page.getSkip(), page.getNext());
    }

    public boolean isInsideRevision() {
        return skip > 0 || !sweptFrom.isEmpty();
    }

    /** Makes a read of a shard continue here. */
    public ChangesOp read(ChangesOp.Builder changes) {
        return changes.clone().setAfterRevision(revision).setSkip(skip).build();
    }

    /** Makes a read of a keyspace continue here. It may go below the compacted revision. */
    public KeyspaceReadOp.Builder read(KeyspaceReadOp.Changes.Builder changes) {
        return KeyspaceReadOp.newBuilder()
                .setRevision(revision)
                .setContinued(true)
                .setChanges(changes.clone().setSkip(skip).setSweptFrom(sweptFrom));
    }
}
