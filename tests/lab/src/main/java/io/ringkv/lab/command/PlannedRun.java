package io.ringkv.lab.command;

import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.lab.nemesis.Capability;
import io.ringkv.lab.nemesis.Fault;
import io.ringkv.lab.nemesis.FaultKind;
import io.ringkv.lab.nemesis.MemberIds;
import io.ringkv.lab.nemesis.Nemesis;
import io.ringkv.lab.nemesis.ProcessCluster;
import io.ringkv.lab.run.FaultInjector;
import io.ringkv.lab.run.LabRun;
import io.ringkv.lab.run.LiveCounts;
import io.ringkv.lab.run.RunListener;
import io.ringkv.lab.run.RunResult;
import io.ringkv.lab.workload.WorkloadKind;
import io.ringkv.testing.lab.check.Verdict;
import io.ringkv.testing.lab.history.History;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/** Does what a plan says, on a cluster of its own or on another, and leaves its record in a directory. Used once. */
final class PlannedRun {
    private final PlanDocument document;
    private final Map<String, String> environment;
    private final RunPrinter talk;
    private final FirstSignal signal = new FirstSignal("INT", "TERM");
    private final Set<String> wanted = new TreeSet<>();
    private boolean trial;

    PlannedRun(PlanDocument document, Map<String, String> environment, RunPrinter talk) {
        this.document = document;
        this.environment = environment;
        this.talk = talk;
        wanted.addAll(FaultKind.names(document.schedule()));
    }

    /** A name for a run. Each has keys of its own, so that it may assume to find nothing. */
    static String newName(WorkloadKind workload, long seed) {
        return workload + "." + seed + "." + Long.toString(System.currentTimeMillis(), 36);
    }

    /** It is one of many: the cluster is thrown away also if a promise was broken, and a signal ends all of them at once. */
    PlannedRun asTrial() {
        trial = true;
        return this;
    }

    /** Somebody asked for these faults: those that were not made are named in the result, also if they have no place in the plan. */
    PlannedRun wanting(Set<FaultKind> kinds) {
        kinds.forEach(kind -> wanted.add(kind.toString()));
        return this;
    }

    /** Whether somebody wanted it to end early. */
    boolean wasInterrupted() {
        return signal.came();
    }

    RunResult run(RunDirectory directory) throws Exception {
        directory.writeEnvironment(environment);
        return document.servers() > 0 ? onOwnCluster(directory) : onOther(directory);
    }

    /** Its record is on the disk before anything else can go wrong. */
    private RunResult run(RunDirectory directory, String endpoints, FaultInjector disturbance) throws Exception {
        RunListener listener = new Keeping(directory);
        ClusterRecord.examine(endpoints, directory.path().resolve("doctor.json"));
        try (signal) {
            RunResult result = new LabRun(endpoints, document.plan(), disturbance, listener, client())
                    .run()
                    .without(wanted);
            directory.writeResult(document.plan(), result);
            return result;
        }
    }

    private RunResult onOther(RunDirectory directory) throws Exception {
        document.write(directory.path());
        if (document.cluster().isEmpty()) {
            return run(directory, document.endpoints(), FaultInjector.none());
        }
        ClusterRecord record = ClusterRecord.begin(Path.of(document.cluster()));
        try {
            return document.schedule().isEmpty()
                    ? run(directory, document.endpoints(), FaultInjector.none())
                    : onNamedCluster(directory);
        } finally {
            record.keep(directory.logs());
        }
    }

    /** Breaks a cluster that is somebody's: whatever becomes of the run, the fault under way is undone. */
    private RunResult onNamedCluster(RunDirectory directory) throws Exception {
        Path place = Path.of(document.cluster());
        ProcessCluster named = new ProcessCluster(
                TemporaryCluster.script(environment), place, directory.path().resolve("cluster.log"), Map.of());
        try (RingKvClient observer = RingKvClient.connect(ClientOptions.of(document.endpoints()))) {
            MemberIds members = ClusterDirectory.read(place).running();
            Nemesis faults = new Nemesis(named, document.schedule(), observer, members, talk::fault);
            Thread atExit = new Thread(faults::breakOff, "lab-undo");
            Runtime.getRuntime().addShutdownHook(atExit);
            talk.say(document.schedule().size() + " faults are scheduled for " + String.join(", ", members.servers())
                    + " and " + String.join(", ", members.managers()) + " in " + place);
            try {
                return run(directory, document.endpoints(), faults);
            } finally {
                faults.breakOff();
                sayWhetherHealed(faults);
                forget(atExit);
            }
        }
    }

    private static void forget(Thread atExit) {
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException e) {
            return; // this process ends already, and the hook runs
        }
    }

    private void sayWhetherHealed(Nemesis faults) {
        if (faults.healedMillis() >= 0) {
            talk.say("the cluster was whole " + faults.healedMillis() + " ms after the last operation");
        }
    }

    private UnaryOperator<RingKvClient> client() {
        return document.sabotage().isEmpty() ? UnaryOperator.identity() : SabotageNames.of(document.sabotage())::client;
    }

    private boolean writesThrough() {
        return document.sabotage().isEmpty()
                || SabotageNames.of(document.sabotage()).writesThrough();
    }

    private RunResult onOwnCluster(RunDirectory directory) throws Exception {
        int servers = document.servers();
        int managers = TemporaryCluster.managers();
        Set<Capability> abilities = EnumSet.noneOf(Capability.class);
        for (Fault fault : document.schedule()) {
            fault.kind().need().ifPresent(abilities::add);
        }
        if (!writesThrough()) {
            abilities.add(Capability.SYNCS);
        }
        talk.say("starting " + servers + " servers and " + managers + " managers in " + directory.path()
                + (abilities.isEmpty() ? "" : ", with " + abilities));
        Map<String, String> settings = TemporaryCluster.settings(document, environment);
        directory.writeEnvironment(settings);
        try (ProcessCluster own = TemporaryCluster.start(directory.path(), document, abilities, settings)) {
            if (!writesThrough()) {
                own.command(List.of("sync", "never", "servers"));
            }
            String addresses = ClusterDirectory.read(own.directory()).endpoints();
            new PlanDocument(document.plan(), servers, addresses, "", document.schedule(), document.sabotage())
                    .write(directory.path());
            talk.say(document.schedule().size() + " faults are scheduled");
            RunResult result;
            try (RingKvClient observer = RingKvClient.connect(ClientOptions.of(addresses))) {
                Nemesis faults = new Nemesis(
                        own, document.schedule(), observer, MemberIds.first(servers, managers), talk::fault);
                result = run(directory, addresses, faults);
                sayWhetherHealed(faults);
            }
            if (result.verdict() == Verdict.OK || trial) {
                try {
                    own.destroyKeepingLogs(directory.logs());
                } catch (IOException e) {
                    talk.say("the cluster could not be removed: " + e.getMessage()); // which changes no verdict
                }
            } else {
                talk.say("the data of the cluster is kept in " + own.directory());
            }
            return result;
        }
    }

    /** Writes the history as soon as there is one: to look at a long one takes memory, which may not be there. */
    private final class Keeping implements RunListener {
        private final RunDirectory directory;

        Keeping(RunDirectory directory) {
            this.directory = directory;
        }

        @Override
        public void begins(Runnable end) {
            if (!trial) {
                signal.take(() -> {
                    end.run();
                    talk.warn("the load is over, the verdict follows; press Ctrl-C again to stop at once");
                });
            }
        }

        @Override
        public void say(String text) {
            talk.say(text);
        }

        @Override
        public void second(int number, LiveCounts.Second counts) {
            talk.second(number, counts);
        }

        @Override
        public void recorded(History history) {
            try {
                directory.writeHistory(history);
            } catch (IOException e) {
                say("the history could not be written: " + e);
            }
        }
    }
}
