package io.ringkv.lab.run;

import io.ringkv.testing.lab.history.FaultEvent;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Records the operations of all callers on one monotonic clock, up to a limit. Each caller writes to its own log. They
 * share only a counter that is updated once per block of operations, so that recording does not impose an order that
 * the store should have provided.
 */
public final class Recorder {
    private static final int BLOCK_MAX = 1_024;

    /** With fewer blocks than callers, their first reservations would end the run. */
    private static final int BLOCKS_MIN = 256;

    private final long originNanos = System.nanoTime();
    private final int operationsMax;
    private final int block;
    private final AtomicInteger reserved = new AtomicInteger();
    private final AtomicBoolean full = new AtomicBoolean();
    private final AtomicLong nextProcess = new AtomicLong();
    private final List<Log> logs = new CopyOnWriteArrayList<>();
    private final ConcurrentLinkedQueue<FaultEvent> faults = new ConcurrentLinkedQueue<>();

    /** @param operationsMax most operations that are kept; about 150 bytes each */
    public Recorder(int operationsMax) {
        this.operationsMax = operationsMax;
        this.block = Math.max(1, Math.min(BLOCK_MAX, operationsMax / BLOCKS_MIN));
    }

    /** Now, on the clock of the history. */
    public long nowNanos() {
        return System.nanoTime() - originNanos;
    }

    /** Whether the limit is reached: then the run has to end. */
    public boolean isFull() {
        return full.get();
    }

    /** A new log for one caller. */
    Log newLog() {
        Log log = new Log();
        logs.add(log);
        return log;
    }

    /** Records a fault event. Any thread. */
    public void add(FaultEvent fault) {
        faults.add(fault);
    }

    /** When something was done to the cluster last; 0 if nothing was. */
    long lastFaultNanos() {
        return faults.stream().mapToLong(FaultEvent::timeNanos).max().orElse(0);
    }

    /** Everything. What a caller has not come to the end of, because it hangs or was ended, has an unknown outcome. */
    public History history() {
        List<Operation> all = new ArrayList<>();
        logs.forEach(log -> log.copyTo(all));
        return History.ofTimed(all, List.copyOf(faults));
    }

    /**
     * What one caller does. Used by one thread at a time, but for copying. Its lock is its own, and orders no callers.
     */
    final class Log {
        private final List<Operation> operations = new ArrayList<>();
        private @Nullable Operation open;
        private long process = nextProcess.getAndIncrement();
        private int left;

        /** Number of the process; another one after each operation of unknown outcome. */
        long process() {
            return process;
        }

        /** Makes sure that the next operation can be recorded; false when the limit is reached. */
        boolean reserve() {
            if (left == 0) {
                if (reserved.addAndGet(block) > operationsMax) {
                    full.set(true);
                    return false;
                }
                left = block;
            }
            return true;
        }

        /** Records an operation that is about to begin, in the form that it keeps if it never completes. */
        synchronized void begin(Operation operation) {
            open = operation;
        }

        private synchronized void copyTo(List<Operation> all) {
            all.addAll(operations);
            if (open != null) {
                all.add(open);
            }
        }

        /** Records the completion of the operation that began last. */
        synchronized void add(Operation operation) {
            open = null;
            operations.add(operation);
            left--;
            if (operation.completed() == Operation.NEVER
                    && operation.outcome() == io.ringkv.testing.lab.history.Outcome.INFO) {
                process = nextProcess.getAndIncrement();
            }
        }
    }
}
