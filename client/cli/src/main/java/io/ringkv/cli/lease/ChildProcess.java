package io.ringkv.cli.lease;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The command that runs under a lock. It writes directly to the standard output and error of this process. */
final class ChildProcess implements AutoCloseable {
    /** The launcher sets these for the streams of this process. They need not hold for the child's commands. */
    private static final List<String> STREAM_VARIABLES =
            List.of("RINGKV_IN_TERMINAL", "RINGKV_OUT_TERMINAL", "RINGKV_ERR_TERMINAL", "RINGKV_OUT_PIPE");

    private final Process process;
    private final Duration grace;

    private ChildProcess(Process process, Duration grace) {
        this.process = process;
        this.grace = grace;
    }

    /**
     * Starts the command.
     *
     * @param withInput whether it may read the standard input of this process
     * @param grace the time between SIGTERM and SIGKILL when it is stopped
     */
    static ChildProcess start(List<String> command, Map<String, String> variables, boolean withInput, Duration grace) {
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        builder.redirectInput(withInput ? ProcessBuilder.Redirect.INHERIT : ProcessBuilder.Redirect.PIPE);
        STREAM_VARIABLES.forEach(builder.environment()::remove);
        builder.environment().putAll(variables);
        try {
            Process process = builder.start();
            process.getOutputStream().close();
            return new ChildProcess(process, grace);
        } catch (IOException e) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence(String.valueOf(e.getMessage()))
                    .advice("Name a program and its arguments; for a pipeline, use sh -c '...'")
                    .build();
        }
    }

    /** Completes with the exit code, which is 128 plus its number after a signal. */
    CompletableFuture<Integer> exitCode() {
        return process.onExit().thenApply(Process::exitValue);
    }

    /** Stops the command and its descendants if it still runs. Also waits on an interrupted thread. */
    @Override
    public void close() {
        if (!process.isAlive()) {
            return;
        }
        List<ProcessHandle> all = withDescendants(process.toHandle());
        all.forEach(ProcessHandle::destroy);
        CompletableFuture.allOf(all.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, grace.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        all.stream()
                .filter(ProcessHandle::isAlive)
                .flatMap(survivor -> withDescendants(survivor).stream())
                .forEach(ProcessHandle::destroyForcibly);
        process.onExit().join();
    }

    private static List<ProcessHandle> withDescendants(ProcessHandle parent) {
        return Stream.concat(Stream.of(parent), parent.descendants()).toList();
    }
}
