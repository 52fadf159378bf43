package io.ringkv.server.replica;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * What {@link DivisionSupervisor} remembers of a replica from one tick to the next. Gone with the replica.
 *
 * <p>Threading: flags that end with work in the background may be cleared by any thread; the rest belongs to the thread that ticks.
 */
final class SupervisorState {
    /** Its leadership is being handed over. */
    final AtomicBoolean handingOver = new AtomicBoolean();

    /** An entry of the supervisor's own is on its way. */
    final AtomicBoolean proposing = new AtomicBoolean();

    /** More sessions were idle than one entry may forget. */
    boolean hasMoreIdle;

    /** The division was closed at the last tick. */
    boolean wasClosed;

    /** The leader sent to fewer than all voters when it was looked at last. */
    boolean wasForgetful;

    /** For so many ticks a received snapshot has waited for somebody to load it. */
    int pausedTicks;
}
