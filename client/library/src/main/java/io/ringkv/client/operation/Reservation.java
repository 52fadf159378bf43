package io.ringkv.client.operation;

import io.ringkv.client.session.ShardSession;
import io.ringkv.common.id.ShardId;
import io.ringkv.rpc.TxnId;

/**
 * A sequence number that was taken before its write exists, because it is the id of a transaction. It must be either
 * bound to that write or released. Used on the client's event loop; the accessors may be called by any thread.
 */
public final class Reservation {
    private final SequenceAllocator sequences;
    private final ShardSession<PendingOperation> session;
    private final TxnId id;
    private final long floor;

    Reservation(SequenceAllocator sequences, ShardId shard, ShardSession<PendingOperation> session) {
        this.sequences = sequences;
        this.session = session;
        this.id = TxnId.newBuilder()
                .setHome(shard.value())
                .setSession(session.id())
                .setSequence(session.window().take())
                .build();
        this.floor = session.window().floor();
    }

    public TxnId id() {
        return id;
    }

    /** The session's floor when the number was taken. */
    public long floor() {
        return floor;
    }

    /** Gives the number to a write that has not been submitted yet. */
    public void bind(PendingOperation write, long nowNanos) {
        write.session = session;
        write.sequence = id.getSequence();
        write.placedAtNanos = nowNanos;
        write.reserved = true;
    }

    /** Gives up a number under which nothing was submitted. */
    public void release() {
        sequences.release(session, id.getSequence());
    }
}
