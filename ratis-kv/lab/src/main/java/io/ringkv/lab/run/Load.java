package io.ringkv.lab.run;

import io.ringkv.client.RingKvClient;
import io.ringkv.lab.workload.Workload;
import io.ringkv.lab.workload.call.Access;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.testing.lab.history.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Runs the callers of a run. {@link #close} stops them and waits for their operations in flight. */
public final class Load implements AutoCloseable {
    private static final long RETRY_MILLIS = 200;
    /** Some operations are processes, which take long to start where others get no time. */
    private static final Duration LONGEST_DELAY = Duration.ofSeconds(60);

    private final Workload workload;
    private final LoadOptions options;
    private final List<RingKvClient> clients;
    private final String endpoints;
    private final Recorder recorder;
    private final LiveCounts counts = new LiveCounts();
    private final AtomicBoolean stop = new AtomicBoolean();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final List<Thread> threads = new ArrayList<>();
    private final List<LoadCaller> callers = new ArrayList<>();

    /**
     * @param clients as many as the options say, and behind them one that only reads; the caller closes them
     * @param endpoints where the store is
     */
    public Load(
            Workload workload, LoadOptions options, List<RingKvClient> clients, String endpoints, Recorder recorder) {
        this.workload = workload;
        this.options = options;
        this.clients = List.copyOf(clients);
        this.endpoints = endpoints;
        this.recorder = recorder;
    }

    /** What is going on now. */
    public LiveCounts counts() {
        return counts;
    }

    /** What ended a caller early, which is a defect of the lab or the client; null if nothing did. */
    public @Nullable Throwable failure() {
        return failure.get();
    }

    /**
     * Does one operation after the other, each until it succeeds. When time is over, those that are left are tried
     * once, as long as that does not take as much time again.
     *
     * @return what is left undone, in words; empty if nothing is
     */
    String performAll(List<WorkloadCall> calls, Duration timeout, ConvergenceWait.Clock clock)
            throws InterruptedException {
        LoadCaller caller = new LoadCaller(access(0), recorder, new LiveCounts(), Pace.closedLoop());
        long deadline = clock.nowNanos() + timeout.toNanos();
        List<Operation> undone = new ArrayList<>();
        int succeeded = 0;
        for (WorkloadCall call : calls) {
            if (!undone.isEmpty() && clock.nowNanos() - deadline > timeout.toNanos()) {
                break;
            }
            Operation done = caller.perform(call);
            while (!done.succeeded() && clock.nowNanos() - deadline < 0) {
                clock.sleep(RETRY_MILLIS);
                done = caller.perform(call);
            }
            if (done.succeeded()) {
                succeeded++;
            } else {
                undone.add(done);
            }
        }
        return undone.isEmpty()
                ? ""
                : calls.size() - succeeded + " of " + calls.size() + " operations did not succeed within "
                        + timeout.toSeconds() + " s, first: " + undone.get(0);
    }

    /** Starts the callers. */
    public void start() {
        SplittableRandom seeds = new SplittableRandom(options.seed());
        double rate = options.ratePerSecond();
        long interval = rate == 0 ? 0 : Math.round(1e9 * options.callers() / rate);
        long now = recorder.nowNanos();
        for (int i = 0; i < options.callers(); i++) {
            SplittableRandom random = seeds.split();
            Pace pace =
                    interval == 0 ? Pace.closedLoop() : Pace.every(interval, now + interval * i / options.callers());
            LoadCaller caller = new LoadCaller(access(i), recorder, counts, pace);
            callers.add(caller);
            int number = i;
            Thread thread = new Thread(
                    () -> {
                        try {
                            caller.run(workload.operator(number, random), stop::get);
                        } catch (RuntimeException | Error e) {
                            failure.compareAndSet(null, e);
                        }
                    },
                    "lab-" + i);
            thread.setDaemon(true);
            threads.add(thread);
        }
        threads.forEach(Thread::start);
    }

    /** The start times of the operations in flight that have used a fifth of their timeout. */
    Set<Long> slowOperations() {
        long limit = recorder.nowNanos() - options.timeout().toNanos() / 5;
        return callers.stream()
                .map(LoadCaller::busySinceNanos)
                .filter(start -> start < limit)
                .collect(Collectors.toSet());
    }

    private Access access(int caller) {
        RingKvClient client = clients.get(caller % options.clients());
        return new Access(
                client,
                clients.get(options.clients()),
                clients,
                options.timeout(),
                endpoints,
                new SecondCaller(caller + 1));
    }

    /**
     * Performs the operations that a caller puts into the middle of its own. Takes a process number only if it is used.
     */
    private final class SecondCaller implements Consumer<WorkloadCall> {
        private final int number;
        private @Nullable LoadCaller caller;

        SecondCaller(int number) {
            this.number = number;
        }

        @Override
        public void accept(WorkloadCall call) {
            if (caller == null) {
                caller = new LoadCaller(access(number), recorder, counts, Pace.closedLoop());
            }
            caller.runOnce(call);
        }
    }

    /**
     * Stops all callers; each first gets the outcome of what it has under way, within the operation timeout.
     *
     * @throws IllegalStateException if one does not: what it does stays in the record as of unknown outcome
     */
    @Override
    public void close() {
        stop.set(true);
        long deadline = System.nanoTime() + 2 * options.timeout().toNanos() + LONGEST_DELAY.toNanos();
        for (Thread thread : threads) {
            try {
                thread.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime())));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted", e);
            }
        }
        for (Thread thread : threads) {
            if (thread.isAlive()) {
                throw new IllegalStateException(
                        thread.getName() + " does not stop: an operation is far beyond its timeout");
            }
        }
    }
}
