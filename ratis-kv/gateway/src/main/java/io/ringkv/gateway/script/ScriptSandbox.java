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
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs scripts on threads of their own, so that none delays the event loop. The threads take turns on half of the cores, and share
 * one memory budget. The interpreter is loaded with the first script. Thread-safe.
 */
public final class ScriptSandbox implements AutoCloseable {

    final ScriptThread.Shared shared;

    /** Unlike a thread pool with a queue, it starts a thread only if none is idle. */
    private final ForkJoinPool threads;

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

    /** See {@link Interpreter#compile}. */
    public CompletableFuture<Optional<String>> compile(Bytes source) {
        return metered(lua -> lua.compile(source));
    }

    /** See {@link Interpreter#run}. Fails if the script exceeds a limit, or if a command fails. */
    public CompletableFuture<byte[]> run(Script script, Function<List<Bytes>, CompletableFuture<byte[]>> commands) {
        return metered(lua -> lua.run(script, words -> ScriptThread.current().await(() -> commands.apply(words))));
    }

    private <T> CompletableFuture<T> metered(Function<Interpreter, T> work) {
        long queuedNanos = shared.clock().nanos();
        return CompletableFuture.supplyAsync(
                () -> {
                    if (shared.clock().nanos() - queuedNanos
                            > TimeUnit.SECONDS.toNanos(ScriptThread.WALL_SECONDS_MAX)) {
                        throw new RingKvException(
                                ErrorCode.OVERLOADED,
                                "The script has waited for a thread for " + ScriptThread.WALL_SECONDS_MAX
                                        + " s, and has written nothing");
                    }
                    Interpreter lua = interpreter();
                    return ScriptThread.current().meter(() -> work.apply(lua));
                },
                threads);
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
