package io.ringkv.cli.lease;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.ShutdownGuard;
import io.ringkv.cli.data.ByteArguments;
import io.ringkv.cli.output.ByteText;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.DistributedLock;
import io.ringkv.client.Leases;
import io.ringkv.client.LockOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Base class of the commands that acquire a lock, hold it, and release it however they end. */
abstract class HoldingCommand extends ClientCommand {
    private static final long CHECK_SECONDS = 1;

    @Option(
            names = "--ttl",
            paramLabel = "TIME",
            description = "How long others must wait after this process has died, 5s to 1h. Default: 15s.")
    private Duration ttl = Leases.DEFAULT_TTL;

    @Option(
            names = "--max-wait",
            paramLabel = "TIME",
            description = "Give up after this time, with exit code 4; 0 tries once. Default: no limit.")
    private @Nullable Duration maxWait;

    @Mixin
    private final ByteArguments arguments = new ByteArguments();

    /** What to do with the lock. */
    interface Work {
        int run(DistributedLock lock) throws InterruptedException, ExecutionException;
    }

    @Override
    protected ClientOptions.Builder clientOptions() {
        return super.clientOptions().oneShot(false);
    }

    final Bytes bytes(String argument) {
        return arguments.bytes(argument);
    }

    /**
     * Does the work under the lock, and returns its exit code.
     *
     * @param stopTime how long the work may take to end after an interrupt
     * @throws RingKvException LOCK_LOST if the lock was not held until the end
     */
    final int hold(RingKvClient client, Bytes name, Bytes value, Duration stopTime, Console console, Work work)
            throws ExecutionException {
        LockOptions options = new LockOptions(value, ttl, Optional.ofNullable(maxWait), timeout(), Optional.empty());
        try (ShutdownGuard guard = new ShutdownGuard(stopTime)) {
            CompletableFuture<DistributedLock> acquired = client.lock(name, options);
            int exitCode;
            boolean wasLost;
            try {
                exitCode = work.run(await(acquired, console));
            } finally {
                wasLost = !acquired.cancel(false)
                        && !acquired.isCompletedExceptionally()
                        && releaseFindsItLost(acquired.join(), console);
            }
            if (wasLost) {
                throw LockMonitor.lost(name);
            }
            return exitCode;
        } catch (InterruptedException e) {
            return ExitCode.INTERRUPTED.value();
        }
    }

    private static DistributedLock await(CompletableFuture<DistributedLock> acquired, Console console)
            throws InterruptedException, ExecutionException {
        try {
            return acquired.get(CHECK_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            console.say("Waiting for the lock.");
            return acquired.get();
        }
    }

    /** Also waits on an interrupted thread. */
    private static boolean releaseFindsItLost(DistributedLock lock, Console console) {
        try {
            lock.release().join();
            return false;
        } catch (CompletionException e) {
            if (e.getCause() instanceof RingKvException failure && failure.code() == ErrorCode.LOCK_LOST) {
                return true;
            }
            console.warn("The lock could not be released, and is left to expire. "
                    + Objects.requireNonNullElse(e.getCause(), e).getMessage());
            return false;
        }
    }

    /** Prints the token, and holds the lock until the thread is interrupted or the lock is lost. */
    static int announceAndKeep(RingKvClient client, DistributedLock lock, Console console)
            throws InterruptedException, ExecutionException {
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            ByteText.putKey(document, lock.token().lock());
            document.put("token", lock.token().value());
            document.put("lease", lock.lease().id().toString());
            console.document(document);
        } else {
            console.line(Long.toString(lock.token().value()));
        }
        return new LockMonitor(client, lock).await(new CompletableFuture<>(), Duration.ZERO, () -> {});
    }
}
