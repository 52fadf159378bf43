package io.ringkv.raft.workaround.cost;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;

/**
 * Wakes the thread that applies entries. Ratis' signal is lost if it comes just before that thread waits, so the thread
 * polls ten times a second (Ratis: {@code StateMachineUpdater#waitForCommit}). This one is kept until the next wait.
 * Ratis signals everything that the thread waits for: a commit, a snapshot to take or to load, and the stop.
 *
 * <p>For one waiting thread. Signalling takes no lock.
 */
final class RememberedSignal extends AwaitForSignal {
    /** Only a safety net. */
    private static final long WAIT_SECONDS = 5;

    private final Semaphore signals = new Semaphore(0);

    RememberedSignal(Object name) {
        super(name);
    }

    @Override
    public void await() throws InterruptedException {
        signals.acquire();
    }

    @Override
    public boolean await(long pollTime, TimeUnit unit) throws InterruptedException {
        return signals.tryAcquire(WAIT_SECONDS, TimeUnit.SECONDS);
    }

    /** A signal that is not consumed yet covers this one: the waiter reads the state after it has consumed it. */
    @Override
    public void signal() {
        if (signals.availablePermits() == 0) {
            signals.release();
        }
    }
}
