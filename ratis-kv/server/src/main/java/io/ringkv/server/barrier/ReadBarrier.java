package io.ringkv.server.barrier;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.server.replica.ShardReplica;
import org.jspecify.annotations.Nullable;

/** Confirms leadership before a linearizable read is served. */
public interface ReadBarrier extends AutoCloseable {
    /**
     * Calls {@link Waiter#serve} once it is certain that no other leader of the shard committed anything before this
     * call began, and the replica has applied all that was committed by then; else {@link Waiter#refuse}. Exactly one
     * of the two is called, exactly once, on an event loop of the process, on the applying thread, or before this
     * method returns: it must be short.
     *
     * <p>Read from a {@link ShardReplica#reader()} obtained before this call: if the replica is reopened meanwhile, its
     * new state may be behind what was confirmed.
     */
    void confirm(ShardReplica replica, Waiter waiter);

    /** A read that is waiting for confirmation. */
    interface Waiter {
        /** Equal for the reads of one client. */
        default Object client() {
            return Waiter.class;
        }

        /**
         * Whether it only proves a replica's freshness. No client waits for it, so a leader does not step down if it
         * times out.
         */
        default boolean isProof() {
            return false;
        }

        /** The reads may be served now. */
        void serve();

        /**
         * The reads may not be served here now.
         *
         * @param leader who leads instead, when known
         */
        void refuse(ErrorCode code, @Nullable ServerId leader);
    }

    /**
     * Refuses the reads that wait for a confirmation, and all that come later. Those that wait for their replica to
     * apply are answered by it, at the latest when it closes. Close the barrier before the loop it lives on.
     */
    @Override
    void close();
}
