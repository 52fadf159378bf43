package io.ringkv.mirror;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.mirror.MirrorRules.Command;
import io.ringkv.mirror.SimulatedProcess.Fault;
import io.ringkv.mirror.plan.Outcome;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * One seed: an operator runs the real commands between two clusters, in both directions, while tenants come and go. All
 * runs on one thread. Other things, even whole commands, happen between any two calls of a command.
 */
final class MirrorSimulation implements SimulatedProcess.World {
    private static final List<String> NAMES = List.of("a", "b", "c");
    private static final List<Fault> FAULTS = List.copyOf(EnumSet.complementOf(EnumSet.of(Fault.NONE)));
    private static final int ACTIONS = 24;
    private static final int DEPTH_MAX = 2;

    /** A process pauses before one of so many changes of users, while so many other things happen. */
    private static final int PAUSES_ONE_IN = 10;

    private static final int PAUSE_ACTIONS = 4;

    /**
     * A process that follows all keyspaces meets events for so many rounds, and must then catch up in the quiet ones.
     */
    private static final int BUSY_ROUNDS = 8;

    private static final int QUIET_ROUNDS = 12;

    /** The state of a command that runs. */
    private static final class Run {
        final Command command;

        /** One of so many calls fails; 0 if none does. */
        int faultsOneIn;

        /** Something else happens before one of so many calls; 0 if nothing does. */
        int eventsOneIn;

        /** The call before which something else has last happened; -1 if nothing has. */
        int disturbedAt = -1;

        /** -1 unless it follows until it is stopped. */
        int rounds = -1;

        Run(Command command) {
            this.command = command;
        }
    }

    final MirrorRules rules = new MirrorRules();
    final List<String> trace = new ArrayList<>();
    private final Consumer<String> coverage;
    private final SplittableRandom random;
    private final List<SimulatedCluster> clusters;
    private final Tenants tenants;
    private final Map<SimulatedProcess, Run> runs = new HashMap<>();
    private final Deque<SimulatedProcess> active = new ArrayDeque<>();
    private final Deque<Runnable> lateCalls = new ArrayDeque<>();
    private long millis = 1_800_000_000_000L;

    /** @param coverage receives the notes and outcomes of all commands */
    MirrorSimulation(long seed, Consumer<String> coverage) {
        this.coverage = coverage;
        random = new SplittableRandom(seed);
        clusters =
                List.of(new SimulatedCluster(1, FeatureLevel.HIGHEST), new SimulatedCluster(2, FeatureLevel.HIGHEST));
        tenants = new Tenants((cluster, name) -> new SimulatedProcess(this, random).keyspace(cluster, name), random);
    }

    void run() {
        for (String name : NAMES.subList(0, 2)) {
            tenants.create(clusters.get(0), name);
            tenants.write(clusters.get(0), name, millis);
        }
        for (int action = 0; action < ACTIONS && rules.violations.isEmpty(); action++) {
            millis += 2_000;
            act();
        }
    }

    private void act() {
        String name = NAMES.get(random.nextInt(NAMES.size()));
        // Mostly the direction that an operator would choose.
        boolean isSecond = clusters.get(0).takesWrites(name) != (random.nextInt(6) == 0);
        SimulatedCluster here = clusters.get(isSecond ? 1 : 0);
        SimulatedCluster there = clusters.get(isSecond ? 0 : 1);
        int choice = random.nextInt(active.size() < DEPTH_MAX ? 100 : 40);
        boolean isAll = random.nextBoolean();
        if (choice < 40) {
            happen(choice, random.nextInt(4) == 0 ? here : there, name);
        } else if (choice < 62) {
            mirror(here, there, isAll ? "" : name, false, choice >= 59);
        } else if (choice < 68) {
            mirror(here, there, "", true, false);
        } else if (choice < 95) {
            promote(here, there, isAll ? "" : name, choice >= 89);
        } else {
            force(here, there, isAll ? "" : name);
        }
        checkTenants();
    }

    private void checkTenants() {
        clusters.forEach(cluster -> NAMES.forEach(name -> rules.checkTenants(cluster, name)));
    }

    private void happen(int choice, SimulatedCluster cluster, String name) {
        millis++;
        log("event " + choice + " " + cluster.address + " " + name);
        if (choice >= 34) {
            boolean isHealthy = !cluster.isFull && cluster.lostShard == 0;
            for (SimulatedCluster each : clusters) {
                each.isFull = isHealthy && each.equals(cluster) && choice == 34;
                each.lostShard = isHealthy && each.equals(cluster) && choice == 35 ? 1 + random.nextInt(2) : 0;
            }
            rules.noteDiskChange(millis);
        } else if (!cluster.answersFor(name)) {
            log("no answer");
        } else if (choice < 15) {
            tenants.write(cluster, name, millis);
        } else if (choice < 20) {
            tenants.changePassword(cluster, name, millis);
        } else if (choice < 23) {
            tenants.compact(cluster, name);
        } else if (choice < 27) {
            tenants.backUp(cluster, name);
        } else {
            rules.noteUnplanned(name, millis);
            if (choice < 30) {
                tenants.create(cluster, name);
            } else if (choice < 32) {
                tenants.delete(cluster, name);
            } else {
                tenants.restore(cluster, name);
            }
        }
    }

    private void log(String line) {
        trace.add("  ".repeat(active.size()) + line);
    }

    private Run start(String words, SimulatedProcess process, SimulatedCluster here, SimulatedCluster there) {
        log(words + " at " + here.address);
        Run run = new Run(new Command(here, there, words.contains("--accept-source"), ++millis, here.isFull));
        run.faultsOneIn = random.nextInt(3) == 0 ? 10 + random.nextInt(60) : 0;
        run.eventsOneIn = random.nextInt(3) == 0 ? 10 + random.nextInt(60) : 0;
        runs.put(process, run);
        active.push(process);
        return run;
    }

    private Run runOf(SimulatedProcess process) {
        return Objects.requireNonNull(runs.get(process));
    }

    private void say(String text) {
        log(text);
        coverage.accept(text);
    }

    /** @param name empty for all */
    private void mirror(SimulatedCluster here, SimulatedCluster there, String name, boolean stays, boolean accepts) {
        SimulatedProcess process = new SimulatedProcess(this, random);
        Run run = start(
                "mirror " + name + (stays ? "" : " --once") + (accepts ? " --accept-source" : ""),
                process,
                here,
                there);
        run.rounds = stays ? 0 : -1;
        MirrorOptions options = new MirrorOptions(
                random.nextLong(1, Long.MAX_VALUE),
                KeyspaceLimits.getDefaultInstance(),
                false,
                !stays,
                accepts,
                this,
                () -> Instant.ofEpochMilli(millis),
                this::say);
        try {
            MirrorRun mirror = new MirrorRun(process.target(here), options, process);
            if (name.isEmpty()) {
                mirror.runAll(process.source(there));
            } else {
                mirror.run(name, process.source(there).keyspace(name, name));
            }
            if (!stays && run.disturbedAt < 0 && !process.isKilled) {
                namesOf(name).forEach(each -> rules.checkMirrored(run.command, each));
            }
        } catch (RingKvException e) {
            say(String.valueOf(e.getMessage()));
            if (e.code() == ErrorCode.INTERNAL) {
                rules.violations.add(e.toString());
            }
        }
        active.pop();
    }

    private static List<String> namesOf(String name) {
        return name.isEmpty() ? NAMES : List.of(name);
    }

    private Switchover switchover(SimulatedProcess process, SimulatedCluster here, boolean aborts) {
        return new Switchover(
                process.target(here),
                new PromotionOptions(aborts, false, () -> Instant.ofEpochMilli(millis), stage -> {}, warning -> {}),
                process);
    }

    private void promote(SimulatedCluster here, SimulatedCluster there, String name, boolean aborts) {
        SimulatedProcess process = new SimulatedProcess(this, random);
        Run run = start("promote " + name + (aborts ? " --abort" : ""), process, here, there);
        Switchover switchover = switchover(process, here, aborts);
        SourceCluster source = process.source(there);
        Switchover.Report report = name.isEmpty()
                ? switchover.all(source)
                : new Switchover.Report(List.of(switchover.one(name, source.keyspace(name, name))), List.of());
        // No command can know what happens during its last reads: one for each shard, or one on each side.
        check(process, report, aborts, run.disturbedAt <= process.calls - (name.isEmpty() ? 4 : 2));
        if (!process.isKilled
                && run.disturbedAt <= process.calls - 4
                && report.unlisted().isEmpty()
                && report.outcomes().stream().noneMatch(Outcome::hasFailed)) {
            namesOf(name).forEach(each -> rules.checkSuccess(run.command, each, aborts));
        }
        active.pop();
    }

    private void force(SimulatedCluster here, SimulatedCluster there, String name) {
        SimulatedProcess process = new SimulatedProcess(this, random);
        Run run = start("promote " + name + " --force", process, here, there);
        Switchover switchover = switchover(process, here, false);
        Switchover.Report report = name.isEmpty()
                ? switchover.forceAll("")
                : new Switchover.Report(List.of(switchover.force(name)), List.of());
        check(process, report, false, run.disturbedAt < 0);
        active.pop();
    }

    private void check(SimulatedProcess process, Switchover.Report report, boolean aborts, boolean couldKnow) {
        for (Outcome outcome : process.isKilled ? List.<Outcome>of() : report.outcomes()) {
            say(outcome.state() + " " + outcome.text());
            if (couldKnow) {
                rules.checkOutcome(runOf(process).command, outcome, aborts, tenants.writes);
            }
        }
    }

    @Override
    public long nanos() {
        return (millis - 1_800_000_000_000L) * 1_000_000;
    }

    @Override
    public Fault beforeCall(SimulatedProcess process) {
        Run run = runs.get(process);
        if (run == null) {
            return Fault.NONE;
        }
        millis++;
        if (!lateCalls.isEmpty() && random.nextInt(8) == 0) {
            disturb();
            deliverLateCall();
        }
        if (run.eventsOneIn != 0 && random.nextInt(run.eventsOneIn) == 0) {
            disturb();
            act();
        }
        Fault fault = run.faultsOneIn != 0 && random.nextInt(run.faultsOneIn) == 0
                ? FAULTS.get(random.nextInt(FAULTS.size()))
                : Fault.NONE;
        if (fault != Fault.NONE) {
            log(fault + " at call " + process.calls);
        }
        return fault;
    }

    private void deliverLateCall() {
        log("a late call arrives");
        try {
            lateCalls.removeFirst().run();
        } catch (RingKvException lost) {
            log("its shard is lost");
        }
    }

    private void disturb() {
        active.forEach(process -> runOf(process).disturbedAt = process.calls);
    }

    @Override
    public Reply execute(
            SimulatedProcess process, SimulatedCluster cluster, ShardId shard, OperationType type, ByteString body) {
        Run run = runs.get(process);
        if (run == null || type != OperationType.OPERATION_TYPE_KEYSPACE_ADMIN) {
            return cluster.execute(shard, type, body, millis);
        }
        try {
            KeyspaceAdminOp change = KeyspaceAdminOp.parseFrom(body);
            Reply reply = rules.checkChange(
                    run.command, cluster, change, millis, () -> cluster.execute(shard, type, body, millis));
            rules.checkTenants(cluster, change.getName());
            if (!change.getMirror().hasBeat()) {
                log("  " + cluster.address + " " + change.getName() + " " + change.getChangeCase() + " "
                        + change.getMirror().getStepCase() + " => " + reply.getCode());
            }
            return reply;
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void beforeChangeOfUsers(SimulatedProcess process) {
        if (!process.isKilled && active.size() == 1 && random.nextInt(PAUSES_ONE_IN) == 0) {
            disturb();
            for (int action = 0; action < PAUSE_ACTIONS; action++) {
                act();
            }
            // The quiet rounds start again, because only those count in which nothing else has happened.
            Run run = runOf(process);
            run.rounds = Math.min(run.rounds, BUSY_ROUNDS);
        }
    }

    @Override
    public void install(SimulatedCluster cluster, String name, AccessRules users) {
        log("  " + cluster.address + " " + name + " gets other users");
        rules.checkInstall(cluster, name, users);
        cluster.install(name, users);
        rules.checkTenants(cluster, name);
    }

    @Override
    public void later(Runnable call) {
        lateCalls.add(call);
    }

    @Override
    public void sleep(SimulatedProcess process, long sleepMillis) {
        Run run = runOf(process);
        millis += sleepMillis;
        // A process also sleeps for a second at a time while it watches another one.
        if (run.rounds < 0 || sleepMillis == 0 || sleepMillis == Beats.MILLIS) {
            return;
        }
        millis += 3_000;
        if (++run.rounds <= BUSY_ROUNDS) {
            disturb();
            act();
            return;
        }
        run.faultsOneIn = 0;
        run.eventsOneIn = 0;
        while (!lateCalls.isEmpty()) {
            disturb();
            deliverLateCall();
        }
        millis += 10_000;
        if (run.rounds > BUSY_ROUNDS + QUIET_ROUNDS) {
            NAMES.forEach(name -> rules.checkFollowed(run.command, name));
            throw new RingKvException(ErrorCode.CLIENT_CLOSED, "The command was interrupted");
        }
    }
}
