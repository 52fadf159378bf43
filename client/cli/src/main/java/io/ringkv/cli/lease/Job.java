package io.ringkv.cli.lease;

import io.ringkv.cli.command.ShutdownGuard;
import io.ringkv.client.Lease;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jline.utils.Signals;
import org.jspecify.annotations.Nullable;

/**
 * The command that runs under a lock, with all processes that it starts. It gets a session and process group of its
 * own, unless it would lose a terminal that way.
 *
 * <p>Invariant: {@link #close} returns only when the job is gone, and kills it before the lease can expire.
 */
final class Job implements AutoCloseable {
    /** SIGKILL is sent this long before the lease can expire. It is also the grace period once the lock is lost. */
    private static final Duration KILL_MARGIN = Duration.ofMillis(500);

    private static final String LEASE_VARIABLE = "RINGKV_LOCK_LEASE";
    private static final long POLL_MILLIS = 20;

    /** Lets a job that handles the signal suspend itself before it is continued. */
    private static final long RESUME_MILLIS = 200;

    /** These would kill this process. {@link ShutdownGuard} handles SIGINT, SIGTERM and SIGHUP. */
    private static final List<String> FORWARDED =
            List.of("USR1", "USR2", "ALRM", "VTALRM", "PROF", "XCPU", "IO", "PWR", "ABRT", "TRAP", "SYS");

    /** These would suspend this process, and with it the renewal of the lease. */
    private static final List<String> SUSPENDING = List.of("TSTP", "TTIN", "TTOU");

    /**
     * Leads the job's session and waits for the command, without a time limit. The command must not be the leader, or
     * its own setsid would fail or fork. Unlike a shell, this parent leaves the environment as it is.
     */
    private static final List<String> PARENT = List.of("setsid", "--", "timeout", "--foreground", "--", "0");

    private final Process command;
    private final JobProcesses processes;
    private final JobWatchdog watchdog;
    private final Lease lease;
    private final LockMonitor lock;
    private final Map<String, @Nullable Object> formerHandlers = new HashMap<>();
    private final Duration grace;
    private boolean sparesDaemons;

    private Job(ProcessBuilder builder, boolean hasParent, LockMonitor lock, Duration grace) throws IOException {
        this.lock = lock;
        this.lease = lock.lease();
        String marker = LEASE_VARIABLE + "=" + lease.id();
        this.grace = grace;
        this.watchdog = new JobWatchdog(isProgram("setsid") ? List.of("setsid", "--") : List.of(), marker);
        // The handlers come first, so that no signal has its default effect while the command runs.
        CompletableFuture<Job> started = new CompletableFuture<>();
        Stream.concat(FORWARDED.stream(), SUSPENDING.stream())
                .forEach(name -> formerHandlers.put(name, Signals.register(name, () -> {
                    var unused = started.thenAccept(job -> job.signalled(name));
                })));
        try {
            this.command = builder.start();
        } catch (IOException e) {
            endSupervision();
            throw e;
        }
        this.processes = new JobProcesses(command.toHandle(), hasParent, marker);
        started.complete(this);
    }

    /**
     * Starts the command, which writes directly to the standard output and error of this process.
     *
     * @param withInput whether it may read the standard input of this process
     * @param grace the time between SIGTERM and SIGKILL when it is stopped
     */
    static Job start(
            List<String> command, Map<String, String> variables, boolean withInput, LockMonitor lock, Duration grace) {
        // Java explains why a program cannot run, whereas an exit code of setsid would look like the job's.
        boolean hasParent = !JobProcesses.mayHaveTerminal() && isProgram(command.get(0)) && isParentAvailable();
        List<String> words = new ArrayList<>(hasParent ? PARENT : List.of());
        words.addAll(command);
        ProcessBuilder builder = new ProcessBuilder(words).inheritIO();
        if (!withInput) {
            builder.redirectInput(new File("/dev/null"));
        }
        JobEnvironment.restore(builder.environment());
        builder.environment().putAll(variables);
        builder.environment().put(LEASE_VARIABLE, lock.lease().id().toString());
        try {
            return new Job(builder, hasParent, lock, grace);
        } catch (IOException e) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence(String.valueOf(e.getMessage()))
                    .advice("Name a program and its arguments; for a pipeline, use sh -c '...'")
                    .build();
        }
    }

    /** Tries it, because the timeout of BusyBox has other options. */
    private static boolean isParentAvailable() {
        try {
            return new ProcessBuilder(Stream.concat(PARENT.stream(), Stream.of("true"))
                                    .toList())
                            .start()
                            .onExit()
                            .join()
                            .exitValue()
                    == 0;
        } catch (IOException notInstalled) {
            return false;
        }
    }

    private static boolean isProgram(String name) {
        Stream<File> candidates = name.contains("/")
                ? Stream.of(new File(name))
                : Stream.of(System.getenv()
                                .getOrDefault("PATH", "/bin:/usr/bin")
                                .split(":", -1))
                        .map(directory -> new File(directory.isEmpty() ? "." : directory, name));
        return candidates.anyMatch(file -> file.isFile() && file.canExecute());
    }

    /**
     * Waits for the command, and returns its exit code, which is 128 plus the number of a signal that ended it.
     *
     * @throws RingKvException LOCK_LOST if the lock is lost, or its lease has only the time left that stopping may take
     */
    int await() throws InterruptedException, ExecutionException {
        // The lease is renewed after a third of its TTL, which leaves another third for retries.
        Duration reserve =
                Collections.min(List.of(grace.plus(KILL_MARGIN), lease.ttl().dividedBy(3)));
        int exitCode = lock.await(command.onExit().thenApply(Process::exitValue), reserve, this::running);
        sparesDaemons = exitCode < 128;
        return exitCode;
    }

    private void signalled(String name) {
        if (SUSPENDING.contains(name)) {
            pause(RESUME_MILLIS);
            watchdog.send("CONT", processes.find());
        } else {
            watchdog.send(name, processes.command());
        }
    }

    private List<ProcessHandle> running() {
        List<ProcessHandle> found = processes.find().stream()
                .filter(process -> !sparesDaemons || !processes.isDaemon(process))
                .toList();
        watchdog.guard(command.pid(), found);
        return found;
    }

    /** Looks twice, because one pass can miss the child of a process that forks and exits meanwhile. */
    private List<ProcessHandle> survivors() {
        List<ProcessHandle> found = running();
        return found.isEmpty() ? running() : found;
    }

    /** Stops what is left of the job. Also waits on an interrupted thread. */
    @Override
    public void close() {
        long startedNanos = System.nanoTime();
        boolean wasAlive = lease.isAlive();
        List<ProcessHandle> left = survivors();
        // The parent would pass the signal on, and the command would get it twice.
        (left.size() == 1 ? left.stream() : left.stream().filter(process -> !processes.isParent(process)))
                .forEach(ProcessHandle::destroy);
        Duration killAfter = grace;
        watchdog.send("CONT", left);
        while (!left.isEmpty()) {
            Duration elapsed = Duration.ofNanos(System.nanoTime() - startedNanos);
            if (lock.checkLost()) {
                killAfter = Collections.min(List.of(killAfter, elapsed.plus(KILL_MARGIN)));
            }
            if (elapsed.compareTo(killAfter) >= 0
                    || (wasAlive && lease.remaining().compareTo(KILL_MARGIN) <= 0)) {
                // The parent reaps the command and then exits, unless it is suspended.
                left.stream().filter(process -> !processes.isParent(process)).forEach(ProcessHandle::destroyForcibly);
                watchdog.send("CONT", left);
            }
            pause(POLL_MILLIS);
            left = survivors();
        }
        command.onExit().join();
        endSupervision();
    }

    private void endSupervision() {
        formerHandlers.forEach(Signals::unregister);
        watchdog.close();
    }

    private static void pause(long millis) {
        new CompletableFuture<Boolean>()
                .completeOnTimeout(true, millis, TimeUnit.MILLISECONDS)
                .join();
    }
}
