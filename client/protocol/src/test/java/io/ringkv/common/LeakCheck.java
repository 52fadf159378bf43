package io.ringkv.common;

import io.netty.util.concurrent.AbstractScheduledEventExecutor;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Fails a test class that leaves a thread or a child process running, which would disturb later tests. JUnit registers
 * it for every class, and runs one class at a time in each JVM.
 */
public final class LeakCheck implements BeforeAllCallback {
    /** How long a thread or process that was told to end may take on a busy machine. */
    private static final Duration GRACE = Duration.ofSeconds(30);

    private static final int POLL_MILLIS = 10;
    private static final int STACK_FRAMES = 12;

    /**
     * The names of threads that no test can stop. Most serve the whole JVM, and start when the first test needs them.
     */
    private static final Pattern SHARED = Pattern.compile(String.join(
            "|",
            // The JDK's defaults for asynchronous stages, parallel streams and their timeouts
            "ForkJoinPool\\.commonPool-.*|CompletableFutureDelayScheduler",
            // The threads of an HttpClient that is not closed end after a garbage collection.
            "HttpClient-\\d+-.*",
            // The JDK's Flight Recorder keeps its threads after the last recording.
            "JFR .*",
            // Ratis' TimeoutTimer, a static array of timers
            "timer\\d+",
            // Ratis lets these sleep out an election timeout after a close. An open server has other threads too.
            ".*@group-.*-(LeaderStateImpl|FollowerState)",
            // The default pools of gRPC and of its copy in Ratis, whose idle threads stay for a minute
            "grpc-(default|nio|timer|shared).*",
            // Reactor's default schedulers, which Lettuce uses
            "(parallel|boundedElastic)-.*",
            // JUnit's timeouts, and Surefire's connection to Maven
            "junit-jupiter-timeout-watcher|surefire-.*"));

    @Override
    public void beforeAll(ExtensionContext context) {
        // A nested class may start threads of what its outer class owns.
        if (context.getEnclosingTestClasses().isEmpty()) {
            Baseline baseline = Baseline.now();
            // JUnit closes stored values last and in reverse order, so other extensions have cleaned up before.
            context.getStore(ExtensionContext.Namespace.create(LeakCheck.class))
                    .put(Baseline.class, (AutoCloseable) () -> baseline.assertNothingElseRuns(GRACE));
        }
    }

    /** The threads and child processes that ran at one moment. */
    record Baseline(Set<Thread> threads, Set<ProcessHandle> processes) {
        static Baseline now() {
            return new Baseline(
                    runningThreads().collect(Collectors.toUnmodifiableSet()),
                    ProcessHandle.current().descendants().collect(Collectors.toUnmodifiableSet()));
        }

        void assertNothingElseRuns(Duration grace) throws InterruptedException {
            long startNanos = System.nanoTime();
            for (List<String> left = others(); !left.isEmpty(); left = others()) {
                if (System.nanoTime() - startNanos >= grace.toNanos()) {
                    throw new AssertionError("Still running " + grace.toSeconds()
                            + " s after the last test of the class:\n" + String.join("\n", left));
                }
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
        }

        private List<String> others() {
            return Stream.concat(
                            ProcessHandle.current()
                                    .descendants()
                                    .filter(process -> !processes.contains(process))
                                    .map(process -> "process " + process.pid() + " "
                                            + process.info().commandLine().orElse("")),
                            runningThreads()
                                    .filter(thread -> !threads.contains(thread))
                                    .map(LeakCheck::describe))
                    .toList();
        }
    }

    /** The JVM's own threads, such as the process reaper, are outside the thread group of the tests. */
    private static Stream<Thread> runningThreads() {
        ThreadGroup tests = Thread.currentThread().getThreadGroup();
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> tests.parentOf(thread.getThreadGroup()))
                .filter(thread -> !SHARED.matcher(thread.getName()).matches())
                .filter(thread -> !isIdleNettyExecutor(thread));
    }

    /**
     * Netty's global executor reports the end of event loops, and its thread ends a second after its last task. Without
     * this exception, each class that uses an event loop would wait for that second. Its own check for idleness is
     * always scheduled.
     */
    private static boolean isIdleNettyExecutor(Thread thread) {
        GlobalEventExecutor executor = GlobalEventExecutor.INSTANCE;
        if (!executor.inEventLoop(thread)
                || executor.pendingTasks() > 0
                || Arrays.stream(thread.getStackTrace())
                        .noneMatch(frame -> frame.getMethodName().equals("takeTask"))) {
            return false;
        }
        try {
            Field scheduled = AbstractScheduledEventExecutor.class.getDeclaredField("scheduledTaskQueue");
            scheduled.setAccessible(true);
            return ((Collection<?>) scheduled.get(executor)).size() <= 1;
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Netty's scheduled tasks cannot be counted", e);
        }
    }

    private static String describe(Thread thread) {
        return Arrays.stream(thread.getStackTrace())
                .limit(STACK_FRAMES)
                .map(frame -> "\n    in " + frame)
                .collect(Collectors.joining("", "thread " + thread.getName(), ""));
    }
}
