package io.ringkv.server.replica;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The per-replica state that {@link DivisionSupervisor} keeps between ticks.
 *
 * <p>Threading: the flags for background work may be cleared by any thread; the other fields belong to the ticker
 * thread.
 */
final class SupervisorState {
    /** Its leadership is being handed over. */
    final AtomicBoolean handingOver = new AtomicBoolean();

    /** An entry proposed by the supervisor is in flight. */
    final AtomicBoolean proposing = new AtomicBoolean();

    /** More sessions were idle than one entry may expire. */
    boolean hasMoreIdle;

    /** The division was closed at the last tick. */
    boolean wasClosed;

    /** At the last check, the leader was not replicating to all voters. */
    boolean missedVoter;

    /** Number of ticks for which a received snapshot has been waiting to be loaded. */
    int pausedTicks;
}
