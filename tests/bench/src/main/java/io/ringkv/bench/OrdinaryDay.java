package io.ringkv.bench;

import io.ringkv.cli.bench.ProcessCpu;
import io.ringkv.cli.bench.Target;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** Measures what a client at a modest, fixed rate sees while three members start, run, are restarted, crash and are overloaded. */
public final class OrdinaryDay {
    private static final int WINDOW_SECONDS = 30;
    private static final int DOWN_SECONDS = 3;
    private static final int PEAK_SECONDS = 10;
    private static final int PEAK_CALLERS = 1_024;
    private static final int RECOVERY_SECONDS = 5;
    private static final int EXIT_CALLS_FAILED = 8;

    private final Members members;
    private final OpenLoop load;
    private final int rate;
    private final List<Phase> phases = new ArrayList<>();

    private OrdinaryDay(Members members, Target target, int rate) {
        this.members = members;
        this.load = new OpenLoop(target);
        this.rate = rate;
    }

    /** Arguments: system, program of a member, directory, first port, calls per second, seconds until the steady phase, seconds after each restart. */
    public static void main(String[] args) throws Exception {
        Members members = new Members(args[0], args[1], Path.of(args[2]), Integer.parseInt(args[3]));
        Runtime.getRuntime().addShutdownHook(new Thread(members::close));
        for (int member = 0; member < Members.COUNT; member++) {
            members.start(member);
        }
        for (int member = 0; member < Members.COUNT; member++) {
            members.awaitReady(member);
        }
        Target target = args[0].endsWith("etcd")
                ? EtcdTarget.balanced(members.etcdPorts())
                : Target.of(RingKvClient.connect(ClientOptions.of(members.endpoints())));
        OrdinaryDay day = new OrdinaryDay(members, target, Integer.parseInt(args[4]));
        System.exit(day.run(Integer.parseInt(args[5]), Integer.parseInt(args[6])) ? 0 : EXIT_CALLS_FAILED);
    }

    /** Returns whether all calls succeeded up to the crashes. */
    private boolean run(int warmUpSeconds, int gapSeconds) {
        atRate("first 30 s", rate, after(WINDOW_SECONDS));
        if (warmUpSeconds > WINDOW_SECONDS) {
            atRate("warming", rate, after(warmUpSeconds - WINDOW_SECONDS));
        }
        atRate("steady", rate, after(WINDOW_SECONDS));
        atRate("rolling restart", rate, restartEach(true, gapSeconds));
        // Otherwise the first crash would hit the last calls of the rolling restart.
        load.awaitReplies();
        List<Phase> faultless = List.copyOf(phases);
        atRate("three crashes", rate, restartEach(false, gapSeconds));
        AtomicLong peakCalls = new AtomicLong();
        measure("peak", phase -> peakCalls.set(load.saturate(PEAK_CALLERS, phase, after(PEAK_SECONDS))));
        atRate("twice the peak", 2.0 * peakCalls.get() / PEAK_SECONDS, after(WINDOW_SECONDS));
        atRate("next 5 s", rate, after(RECOVERY_SECONDS));
        atRate("5 s after that", rate, after(RECOVERY_SECONDS));
        load.awaitReplies();
        System.out.println(Phase.HEADER);
        phases.forEach(phase -> System.out.println(phase.report()));
        return faultless.stream().allMatch(phase -> phase.failures() == 0);
    }

    private void atRate(String name, double perSecond, CompletableFuture<?> end) {
        measure(name, phase -> load.atRate(perSecond, phase, end));
        end.join();
    }

    private void measure(String name, Consumer<Phase> calls) {
        Phase phase = new Phase(name);
        phases.add(phase);
        ProcessCpu cpu = members.cpu();
        double cpuBefore = cpu.seconds().orElse(Double.NaN);
        long began = System.nanoTime();
        calls.accept(phase);
        phase.end(secondsSince(began), cpu.seconds().orElse(Double.NaN) - cpuBefore);
    }

    private CompletableFuture<?> restartEach(boolean gracefully, int gapSeconds) {
        return CompletableFuture.runAsync(() -> {
            for (int member = 0; member < Members.COUNT; member++) {
                try {
                    restart(member, gracefully);
                } catch (Exception e) {
                    throw new CompletionException(e);
                }
                after(gapSeconds).join();
            }
        });
    }

    private void restart(int member, boolean gracefully) throws Exception {
        long signalled = System.nanoTime();
        members.stop(member, gracefully);
        double stopSeconds = secondsSince(signalled);
        after(DOWN_SECONDS).join();
        long started = System.nanoTime();
        members.start(member);
        members.awaitReady(member);
        System.out.printf(
                Locale.ROOT,
                "%s: member %d exited after %.1f s, and was ready %.1f s after its start%n",
                gracefully ? "SIGTERM" : "SIGKILL",
                member,
                stopSeconds,
                secondsSince(started));
    }

    private static CompletableFuture<?> after(int seconds) {
        return new CompletableFuture<>().completeOnTimeout(true, seconds, TimeUnit.SECONDS);
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }
}
