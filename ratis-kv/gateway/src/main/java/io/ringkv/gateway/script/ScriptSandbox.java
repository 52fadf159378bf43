package io.ringkv.gateway.script;

import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.memory.FairPool;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs scripts on threads of their own, so that none delays the event loop. The threads take turns on half of the
 * cores, and share one memory budget. The interpreter is loaded with the first script. Thread-safe.
 */
public final class ScriptSandbox implements AutoCloseable {

    private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(ScriptThread.WALL_SECONDS_MAX);

    final ScriptThread.Shared shared;

    /** Unlike a thread pool with a queue, it starts a thread only if none is idle. */
    private final ForkJoinPool threads;

    private final AtomicInteger queued = new AtomicInteger();

    /** Whether the last script has waited for half of its time. New ones are then refused while others wait. */
    private volatile boolean isBehind;

    private @Nullable Interpreter interpreter;

    /**
     * @param memoryBytes what the scripts that run at one time may allocate together
     * @param pool is charged for that too
     */
    public ScriptSandbox(long memoryBytes, FairPool pool, NanoClock clock) {
        Semaphore cores = new Semaphore(Math.max(1, Runtime.getRuntime().availableProcessors() / 2), true);
        this.shared = new ScriptThread.Shared(memoryBytes, new AtomicLong(), pool, cores, clock);
        this.threads = new ForkJoinPool(ScriptThread.THREADS_MAX, owner -> new ScriptThread(owner, shared), null, true);
    }

    /**
     * See {@link Interpreter#compile}.
     *
     * @param requireCaller runs when the script has its thread, and throws if nobody waits for it any longer
     */
    public CompletableFuture<Optional<String>> compile(Bytes source, Runnable requireCaller) {
        return metered(lua -> lua.compile(source), requireCaller);
    }

    /** See {@link Interpreter#run}. Fails if the script exceeds a limit, or if a command fails. */
    public CompletableFuture<byte[]> run(
            Script script, Function<List<Bytes>, CompletableFuture<byte[]>> commands, Runnable requireCaller) {
        return metered(
                lua -> lua.run(script, words -> ScriptThread.current().await(() -> commands.apply(words))),
                requireCaller);
    }

    private <T> CompletableFuture<T> metered(Function<Interpreter, T> work, Runnable requireCaller) {
        if (isBehind && queued.get() > 0) {
            return CompletableFuture.failedFuture(overloaded());
        }
        long queuedNanos = shared.clock().nanos();
        queued.incrementAndGet();
        return CompletableFuture.supplyAsync(
                () -> {
                    long waitedNanos = shared.clock().nanos() - queuedNanos;
                    isBehind = queued.decrementAndGet() > 0 && waitedNanos > WAIT_NANOS_MAX / 2;
                    if (waitedNanos > WAIT_NANOS_MAX) {
                        throw overloaded();
                    }
                    requireCaller.run();
                    Interpreter lua = interpreter();
                    return ScriptThread.current().meter(() -> work.apply(lua));
                },
                threads);
    }

    private static RingKvException overloaded() {
        return new RingKvException(
                ErrorCode.OVERLOADED,
                "More scripts wait for a thread than can start in " + ScriptThread.WALL_SECONDS_MAX
                        + " s, and this one has written nothing");
    }

    private synchronized Interpreter interpreter() {
        if (interpreter == null) {
            interpreter = new MeteringClassLoader().newInterpreter();
        }
        return interpreter;
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
