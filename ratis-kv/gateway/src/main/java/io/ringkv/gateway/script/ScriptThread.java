package io.ringkv.gateway.script;

import com.sun.management.ThreadMXBean;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.memory.FairPool;
import java.lang.management.ManagementFactory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A thread that meters its script. {@link MeteringClassLoader} makes the interpreter call {@link #step} and
 * {@link #allocate}.
 *
 * <p>Invariant: once a script has been stopped, every further step throws, so it can neither catch the failure nor
 * return a result.
 */
public final class ScriptThread extends ForkJoinWorkerThread {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final long CPU_SECONDS_MAX = 1;
    static final long WALL_SECONDS_MAX = 5;
    private static final long TURN_NANOS = 2_000_000;
    private static final int STEPS_PER_CHECK = 4_096;
    private static final int BYTES_PER_STEP = 32;
    private static final int SPARE_FRAMES = 1_000;

    /** A script keeps its thread while it waits for a key that it has not declared. */
    static final int THREADS_MAX = 128;

    /**
     * What the threads of one sandbox share.
     *
     * @param memoryBytes the limit of {@code allocatedBytes}
     * @param cores a thread holds a permit while it computes
     */
    record Shared(long memoryBytes, AtomicLong allocatedBytes, FairPool pool, Semaphore cores, NanoClock clock) {}

    private final Shared shared;
    private long stepsLeft = Long.MAX_VALUE;
    private long deadlineNanos;
    private long cpuDeadlineNanos;
    private long turnNanos;
    private long allocatedBefore;
    private long chargedBytes;
    private int heldLocks;

    private @Nullable Throwable failure;

    /** An error, because Lua's pcall catches exceptions. */
    private static final class Stopped extends Error {
        private static final long serialVersionUID = 1L;

        Stopped() {
            super(null, null, false, false);
        }
    }

    ScriptThread(ForkJoinPool pool, Shared shared) {
        super(pool);
        this.shared = shared;
        setName("ringkv-script");
    }

    static ScriptThread current() {
        return (ScriptThread) currentThread();
    }

    /** Called at the start of each method, and in each round of a loop. */
    public static void step() {
        ScriptThread thread = current();
        if (--thread.stepsLeft < 0) {
            thread.check(0);
        }
    }

    /** Called before an array is created. */
    public static void allocate(int length, int elementBytes) {
        ScriptThread thread = current();
        long bytes = Math.max(0L, length) * elementBytes;
        thread.stepsLeft -= bytes / BYTES_PER_STEP;
        if (thread.stepsLeft < 0) {
            thread.check(bytes);
        }
    }

    /** Called with 1 before code that runs under a lock, and with -1 after it. */
    public static void addLocks(int count) {
        current().heldLocks += count;
    }

    <T> T meter(Supplier<T> script) {
        takeTurn();
        deadlineNanos = turnNanos + TimeUnit.SECONDS.toNanos(WALL_SECONDS_MAX);
        cpuDeadlineNanos = THREADS.getCurrentThreadCpuTime() + TimeUnit.SECONDS.toNanos(CPU_SECONDS_MAX);
        allocatedBefore = THREADS.getCurrentThreadAllocatedBytes();
        stepsLeft = STEPS_PER_CHECK;
        heldLocks = 0;
        failure = null;
        try {
            return script.get();
        } catch (Stopped | StackOverflowError e) {
            throw new CompletionException(failure != null ? failure : exceeded("the depth of the stack"));
        } finally {
            charge(0);
            shared.cores().release();
        }
    }

    /** Waits for the reply to a command, while another script has the core. */
    byte[] await(Supplier<CompletableFuture<byte[]>> command) {
        requireStack(SPARE_FRAMES);
        CompletableFuture<byte[]> reply = command.get();
        // Waiting for the future itself would let the pool run another script on this thread.
        CountDownLatch done = new CountDownLatch(1);
        var unused = reply.whenComplete((bytes, failed) -> done.countDown());
        shared.cores().release();
        try {
            done.await();
            failure = reply.handle((bytes, failed) -> failed).join();
        } catch (InterruptedException e) {
            failure = new RingKvException(ErrorCode.SHUTTING_DOWN, "The process stopped the script");
        } finally {
            takeTurn();
        }
        check(0);
        return reply.join();
    }

    private void check(long moreBytes) {
        requireStack(SPARE_FRAMES);
        if (failure == null) {
            failure = exceededLimit(moreBytes);
        }
        stepsLeft = failure == null ? STEPS_PER_CHECK : -1;
        if (failure != null) {
            throw new Stopped();
        }
        // The next script could wait for the lock, and would never give the core back.
        if (heldLocks == 0 && shared.clock().nanos() - turnNanos > TURN_NANOS) {
            shared.cores().release();
            takeTurn();
        }
    }

    /** A small script is never stopped for what others have allocated. */
    private @Nullable RingKvException exceededLimit(long moreBytes) {
        long total = charge(THREADS.getCurrentThreadAllocatedBytes() - allocatedBefore + moreBytes);
        boolean isLarge = chargedBytes > shared.memoryBytes() / THREADS_MAX;
        if (isLarge && total > shared.memoryBytes()) {
            String limit = "the " + shared.memoryBytes() + " bytes of memory that the running scripts may allocate";
            return chargedBytes > shared.memoryBytes() / 2
                    ? exceeded(limit)
                    : new RingKvException(ErrorCode.OVERLOADED, "Other scripts use " + limit);
        } else if (isLarge && !shared.pool().fits(null, 0)) {
            return new RingKvException(
                    ErrorCode.OVERLOADED, "Other requests and replies use the memory that the script needs");
        } else if (THREADS.getCurrentThreadCpuTime() > cpuDeadlineNanos) {
            return exceeded(CPU_SECONDS_MAX + " s of CPU time");
        }
        return shared.clock().nanos() - deadlineNanos > 0
                ? exceeded("the time limit of " + WALL_SECONDS_MAX + " s")
                : null;
    }

    /** Overflows now if the stack is nearly full, and not halfway through code that other threads share. */
    private static int requireStack(int frames) {
        return frames == 0 ? 0 : 1 + requireStack(frames - 1);
    }

    private long charge(long bytes) {
        long more = bytes - chargedBytes;
        chargedBytes = bytes;
        shared.pool().take(null, more);
        return shared.allocatedBytes().addAndGet(more);
    }

    private void takeTurn() {
        shared.cores().acquireUninterruptibly();
        turnNanos = shared.clock().nanos();
    }

    private static RingKvException exceeded(String limit) {
        return RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                .sentence("The script exceeded " + limit + ", and has written nothing")
                .advice("Split the work into several scripts")
                .build();
    }
}
