package io.ringkv.lab.run;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.TlsOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.Workload;
import io.ringkv.lab.workload.WorkloadKind;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.testing.lab.check.CheckResult;
import io.ringkv.testing.lab.check.Checkers;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Executes one run: prepares, applies load under faults, heals, does the final reads, and checks. Used once, by one
 * thread.
 *
 * <p>The callers run in this process; the cluster is wherever the endpoints point.
 */
public final class LabRun {
    private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(90);
    private static final Duration RECOVERY_TIMEOUT_AFTER_VIOLATION = Duration.ofSeconds(3);

    /**
     * A violation among the replicas decides the verdict. The load still runs this long, so that the history can show
     * what clients saw.
     */
    private static final int VIOLATED_SECONDS_MIN = 30;

    private static final long MEAN_CUT_MILLIS = 500;
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** The reason given when a signal ended the load. {@code scripts/faults/all} looks for "told to". */
    private static final String STOP_REQUESTED = "it was told to stop";

    private final String endpoints;
    private final RunPlan plan;
    private final RunListener listener;
    private final FaultInjector injector;
    private final UnaryOperator<RingKvClient> around;
    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    private final CountDownLatch endWanted = new CountDownLatch(1);
    /** End of the load, as planned until something ends it early. */
    private long toNanos;

    private long connectionsCut;
    private final ReplicaWatch replicas = new ReplicaWatch();
    private final List<String> doubts = new ArrayList<>();
    private Duration recoveryTimeout = RECOVERY_TIMEOUT;
    private Function<Recorder, ConvergenceWait.Clock> clockOfWaits = ConvergenceWait.Clock::of;
    private String note = "";
    private Optional<TlsOptions> tls = Optional.empty();
    private Sidecar sidecar = Sidecar.NONE;

    /** @param around what callers use instead of a client */
    public LabRun(
            String endpoints,
            RunPlan plan,
            FaultInjector injector,
            RunListener listener,
            UnaryOperator<RingKvClient> around) {
        this.endpoints = endpoints;
        this.plan = plan;
        this.injector = injector;
        this.listener = listener;
        this.around = around;
    }

    /** Makes the callers connect with these TLS files, if there are any. */
    public LabRun withTls(Optional<TlsOptions> files) {
        tls = files;
        return this;
    }

    public LabRun beside(Sidecar other) {
        sidecar = other;
        return this;
    }

    /** Replaces {@link #RECOVERY_TIMEOUT}, the time that the cluster has to recover after the load. */
    LabRun withRecoveryTimeout(Duration shorter) {
        recoveryTimeout = shorter;
        return this;
    }

    /** Replaces the clock by which the run waits for the cluster before and after the load. */
    LabRun withClockOfWaits(Function<Recorder, ConvergenceWait.Clock> clock) {
        clockOfWaits = clock;
        return this;
    }

    /**
     * Runs it. Whatever happens after the beginning ends in a result.
     *
     * @throws RingKvException if the cluster cannot be used in the beginning
     */
    public RunResult run() throws InterruptedException {
        Recorder recorder = new Recorder(plan.operationsMax());
        int clientCount = plan.load().clients() + 1;
        CuttableConnections connections = new CuttableConnections(clientCount, "lab-client");
        try (EventLoops loops = connections.loops()) {
            List<RingKvClient> clients = new ArrayList<>();
            try {
                for (int i = 0; i < clientCount; i++) {
                    ClientOptions.Builder options = plan.workload()
                            .clientOptions()
                            .endpoints(endpoints)
                            .software("ringkv-lab")
                            .meterRegistry(metrics)
                            .eventLoops(loops);
                    tls.ifPresent(options::tls);
                    clients.add(around.apply(RingKvClient.connect(options.build())));
                }
                return run(clients, connections, recorder);
            } finally {
                clients.forEach(RingKvClient::close);
            }
        }
    }

    private RunResult run(List<RingKvClient> clients, CuttableConnections connections, Recorder recorder)
            throws InterruptedException {
        ShardMap map = clients.get(0).blocking().shardMap();
        KeySpace space = new KeySpace(plan.name());
        try (Workload workload =
                plan.workload().create(space, map, plan.keys(), plan.load().callers())) {
            tls.ifPresent(workload::useTls);
            return run(workload, space, clients, connections, recorder);
        }
    }

    private RunResult run(
            Workload workload,
            KeySpace space,
            List<RingKvClient> clients,
            CuttableConnections connections,
            Recorder recorder)
            throws InterruptedException {
        ShardMap map = clients.get(0).blocking().shardMap();
        Load load = new Load(workload, plan.load(), clients, endpoints, recorder);
        ConvergenceWait.Clock clock = clockOfWaits.apply(recorder);
        String unprepared = load.performAll(workload.firstCalls(), recoveryTimeout, clock);
        if (!unprepared.isEmpty()) {
            throw new RingKvException(ErrorCode.UNAVAILABLE, "The cluster cannot be used: " + unprepared);
        }
        listener.begins(endWanted::countDown);
        listener.say("load: " + plan.workload() + " with " + plan.load().callers() + " callers for "
                + plan.time().toSeconds() + " s, on " + map.shards().size() + " shards");
        long from = recorder.nowNanos();
        toNanos = from + plan.time().toNanos();
        if (plan.workload() != WorkloadKind.ETCD) {
            injector.expectRetries();
        }
        injector.start(recorder);
        sidecar.start(recorder);
        LeaderWatch leaders = LeaderWatch.start(clients.get(0), recorder, replicas);
        long quiet;
        // Keep watching while the cluster heals: that is when replicas come back and divergent ones are repaired.
        try (leaders) {
            try {
                perform(load, connections, recorder, from);
            } finally {
                quiet = recorder.nowNanos();
                heal();
            }
        }
        // Shards may have split.
        ShardMap latest = clients.get(0).blocking().shardMap();
        map = latest.isComplete() ? latest : map;
        listener.say("comparing replicas");
        ConvergenceWait convergence = new ConvergenceWait(clients.get(0), clock, replicas, space, recoveryTimeout);
        doubt("The store accepts no writes after the load: ", convergence.writeToAllShards(map));
        ReplicaFindings equality = convergence.await(Math.max(quiet, recorder.lastFaultNanos()));
        listener.say("reading the final state");
        doubt(
                "The final state could not be read completely: ",
                load.performAll(workload.lastCalls(), recoveryTimeout, clock));
        History ofLoad = recorder.history();
        History history = ofLoad.with(sidecar.finish(workload, problem -> doubt("", problem)));
        listener.recorded(history);
        return result(
                history,
                ofLoad,
                space,
                map,
                from,
                leaders.seen(),
                equality,
                load.counts().latencies());
    }

    /** Whatever goes wrong from the first operation on, what was recorded is still judged. */
    private void doubt(String what, @Nullable String why) {
        if (why == null || !why.isEmpty()) {
            doubts.add(what + why);
            listener.say(what + why);
        }
    }

    private void perform(Load load, CuttableConnections connections, Recorder recorder, long from)
            throws InterruptedException {
        try (load) {
            load.start();
            try (@Nullable ConnectionCutter cutter = cutter(connections, load)) {
                watch(load, recorder, from);
                // What is broken now would only hold up the last operations.
                injector.end();
                connectionsCut = cutter == null ? 0 : cutter.cuts();
            }
        } catch (IllegalStateException e) {
            doubt("The load did not stop cleanly: ", e.getMessage());
        }
        Throwable failure = load.failure();
        if (failure != null) {
            StackTraceElement[] trace = failure.getStackTrace();
            doubt("A caller ended unexpectedly: ", failure + (trace.length == 0 ? "" : " at " + trace[0]));
        }
    }

    private void heal() {
        try {
            if (replicas.hasSeenViolation()) {
                // The verdict is certain; to wait for shards that may be gone would only put it off for minutes.
                injector.abort();
                recoveryTimeout = RECOVERY_TIMEOUT_AFTER_VIOLATION;
            } else {
                injector.heal();
            }
        } catch (RuntimeException e) {
            doubt("The cluster did not heal: ", e.getMessage());
        }
        injector.problems().forEach(problem -> doubt("", problem));
    }

    private @Nullable ConnectionCutter cutter(CuttableConnections connections, Load load) {
        return plan.workload().cutsConnections()
                ? ConnectionCutter.start(
                        connections, new SplittableRandom(plan.load().seed()), MEAN_CUT_MILLIS, load::slowOperations)
                : null;
    }

    /** Reports every second until the time is over, a signal arrives, or continuing is pointless. */
    private void watch(Load load, Recorder recorder, long from) throws InterruptedException {
        int number = 1;
        while (recorder.nowNanos() < toNanos) {
            long next = Math.min(toNanos, from + number * SECOND_NANOS);
            String reason = STOP_REQUESTED;
            if (!endWanted.await(next - recorder.nowNanos(), TimeUnit.NANOSECONDS)) {
                listener.second(number++, load.counts().sinceLast());
                reason = reasonToEnd(load, recorder, number - 1);
            }
            if (!reason.isEmpty()) {
                note = "ended after " + (number - 1) + " s: " + reason;
                toNanos = Math.min(toNanos, recorder.nowNanos());
            }
        }
    }

    /** Why nothing more can come of it; empty if something can. */
    private String reasonToEnd(Load load, Recorder recorder, int seconds) {
        if (recorder.isFull()) {
            return plan.operationsMax() + " operations were recorded";
        }
        if (seconds > VIOLATED_SECONDS_MIN && replicas.hasSeenViolation()) {
            return "replicas have diverged, or a voter change violated the membership rules";
        }
        if (injector.isStuck()) {
            return "a fault could not be undone";
        }
        return load.failure() == null ? "" : "a caller ended unexpectedly";
    }

    private RunResult result(
            History history,
            History ofLoad,
            KeySpace space,
            ShardMap map,
            long from,
            List<Leadership> leaders,
            ReplicaFindings equality,
            Histogram latencies) {
        long to = toNanos;
        listener.say("checking " + history.operations().size() + " operations");
        Function<Operation, Optional<ShardId>> shardOf =
                operation -> plan.workload().shard(operation, space, map);
        RunFigures figures = RunFigures.of(ofLoad, from, to, shardOf).withLatency(latencies);
        Map<String, Failover> failovers = Failover.of(ofLoad, from, to, leaders, shardOf);
        long begin = System.nanoTime();
        List<CheckResult> checks = Checkers.check(history);
        long checkMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
        double retries = metrics.find("ringkv_client_retries_total").counters().stream()
                .mapToDouble(Counter::count)
                .sum();
        return new RunResult(
                history,
                from,
                to,
                figures,
                failovers,
                checks,
                equality,
                checkMillis,
                leaders,
                Math.round(retries),
                connectionsCut,
                note,
                doubts);
    }
}
