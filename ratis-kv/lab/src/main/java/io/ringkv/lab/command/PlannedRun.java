package io.ringkv.lab.command;

import io.ringkv.cli.command.TlsFlags;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.TlsOptions;
import io.ringkv.lab.archive.ArchiveRun;
import io.ringkv.lab.archive.FollowProcess;
import io.ringkv.lab.nemesis.MemberIds;
import io.ringkv.lab.nemesis.Nemesis;
import io.ringkv.lab.nemesis.ProcessCluster;
import io.ringkv.lab.run.FaultInjector;
import io.ringkv.lab.run.FaultJournal;
import io.ringkv.lab.run.LabRun;
import io.ringkv.lab.run.LiveCounts;
import io.ringkv.lab.run.RunListener;
import io.ringkv.lab.run.RunResult;
import io.ringkv.lab.run.Sidecar;
import io.ringkv.lab.schedule.Capability;
import io.ringkv.lab.schedule.Fault;
import io.ringkv.lab.schedule.FaultKind;
import io.ringkv.testing.lab.check.Verdict;
import io.ringkv.testing.lab.history.History;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/** Executes a plan on a temporary or an existing cluster, and writes the results to a run directory. Used once. */
final class PlannedRun {
    private final PlanDocument document;
    private final Map<String, String> environment;
    private final RunPrinter printer;
    private final FirstSignal signal = new FirstSignal("INT", "TERM");
    private final Set<String> wanted = new TreeSet<>();
    private boolean trial;

    PlannedRun(PlanDocument document, Map<String, String> environment, RunPrinter printer) {
        this.document = document;
        this.environment = environment;
        this.printer = printer;
        wanted.addAll(Fault.kindNames(document.schedule()));
    }

    /**
     * Marks this run as a trial of the shrinker: the cluster is removed even after a violation, and a signal ends the
     * whole search immediately.
     */
    PlannedRun asTrial() {
        trial = true;
        return this;
    }

    /**
     * Adds the faults that the user requested. The result names those never injected, even if they were not scheduled.
     */
    PlannedRun wanting(Set<FaultKind> kinds) {
        kinds.forEach(kind -> wanted.add(kind.toString()));
        return this;
    }

    /** Whether a signal ended the load early. */
    boolean wasInterrupted() {
        return signal.came();
    }

    RunResult run(RunDirectory directory) throws Exception {
        directory.writeEnvironment(environment);
        return document.servers() > 0 ? onOwnCluster(directory) : onOther(directory);
    }

    /** Its record is on the disk before anything else can go wrong. */
    private RunResult run(RunDirectory directory, String endpoints, FaultInjector injector) throws Exception {
        RunListener listener = new ProgressListener(directory);
        ClusterRecord.examine(endpoints, tls(), directory.path().resolve("doctor.json"));
        try (signal;
                RingKvClient observer = document.archive() ? connect(endpoints, tls()) : null;
                ArchiveRun archive = observer == null ? null : archiveRun(directory.path(), endpoints, observer)) {
            RunResult result = new LabRun(endpoints, document.plan(), injector, listener, client())
                    .withTls(tls())
                    .beside(archive == null ? Sidecar.NONE : archive)
                    .run()
                    .without(wanted);
            directory.writeResult(document.plan(), result);
            return result;
        }
    }

    private ArchiveRun archiveRun(Path run, String endpoints, RingKvClient observer) {
        FollowProcess follow = new FollowProcess(
                run,
                FollowMain.class,
                List.of(endpoints, document.sabotage()),
                tls(),
                ArchiveRun.pointEvery(document.plan()));
        ArchiveRun.Restorer restorer = (archive, inspection) -> {
            try (ProcessCluster restored = TemporaryCluster.restore(run, archive, tls().isPresent(), environment)) {
                ClusterDirectory place = ClusterDirectory.read(restored.directory());
                String difference;
                try (RingKvClient client = connect(place.endpoints(), place.tls())) {
                    difference = inspection.apply(client);
                }
                if (difference.isEmpty()) {
                    restored.command(List.of("destroy", "--yes"));
                }
                return difference;
            }
        };
        return new ArchiveRun(follow, observer, document.plan(), restorer, printer::fault);
    }

    private RunResult onOther(RunDirectory directory) throws Exception {
        document.write(directory.path());
        if (document.cluster().isEmpty()) {
            return run(directory, document.endpoints(), FaultInjector.none());
        }
        ClusterRecord record = ClusterRecord.begin(Path.of(document.cluster()));
        try {
            return document.schedule().isEmpty()
                    ? run(directory, document.endpoints(), new FaultJournal(Path.of(document.cluster())))
                    : onNamedCluster(directory);
        } finally {
            record.keep(directory.logs());
        }
    }

    /** Injects faults into the user's cluster. However the run ends, the active fault is undone. */
    private RunResult onNamedCluster(RunDirectory directory) throws Exception {
        Path place = Path.of(document.cluster());
        ProcessCluster named = new ProcessCluster(
                TemporaryCluster.script(environment), place, directory.path().resolve("cluster.log"), Map.of());
        try (RingKvClient observer = connect(document.endpoints(), tls())) {
            MemberIds members = ClusterDirectory.read(place).running();
            Nemesis faults = new Nemesis(named, document.schedule(), observer, tls(), members, printer::fault);
            Thread atExit = new Thread(faults::abort, "lab-undo");
            Runtime.getRuntime().addShutdownHook(atExit);
            printer.say(document.schedule().size() + " faults are scheduled for " + String.join(", ", members.servers())
                    + " and " + String.join(", ", members.managers()) + " in " + place);
            try {
                return run(directory, document.endpoints(), faults);
            } finally {
                faults.abort();
                sayWhetherHealed(faults);
                forget(atExit);
            }
        }
    }

    private static RingKvClient connect(String endpoints, Optional<TlsOptions> tls) {
        ClientOptions.Builder options = ClientOptions.builder().endpoints(endpoints);
        tls.ifPresent(options::tls);
        return RingKvClient.connect(options.build());
    }

    /** A temporary cluster uses plaintext, and a cluster directory has its own files. */
    private Optional<TlsOptions> tls() {
        if (document.servers() > 0) {
            return Optional.empty();
        }
        return document.cluster().isEmpty()
                ? new TlsFlags().resolve(environment)
                : ClusterDirectory.read(Path.of(document.cluster())).tls();
    }

    private static void forget(Thread atExit) {
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException e) {
            return; // the JVM is already shutting down, and the hook runs
        }
    }

    private void sayWhetherHealed(Nemesis faults) {
        if (faults.healedMillis() >= 0) {
            printer.say("the cluster was healthy " + faults.healedMillis() + " ms after the last operation");
        }
    }

    private UnaryOperator<RingKvClient> client() {
        return document.sabotage().isEmpty() ? UnaryOperator.identity() : SabotageNames.of(document.sabotage())::client;
    }

    private boolean fsyncs() {
        return document.sabotage().isEmpty()
                || SabotageNames.of(document.sabotage()).fsyncs();
    }

    private RunResult onOwnCluster(RunDirectory directory) throws Exception {
        int servers = document.servers();
        int managers = TemporaryCluster.managers();
        Set<Capability> capabilities = EnumSet.noneOf(Capability.class);
        for (Fault fault : document.schedule()) {
            fault.kind().need().ifPresent(capabilities::add);
        }
        if (!fsyncs()) {
            capabilities.add(Capability.SYNCS);
        }
        printer.say("starting " + servers + (document.nodes() ? " nodes" : " servers and " + managers + " managers")
                + " in " + directory.path() + (capabilities.isEmpty() ? "" : ", with " + capabilities));
        Map<String, String> settings = TemporaryCluster.settings(document, environment);
        directory.writeEnvironment(settings);
        try (ProcessCluster own = TemporaryCluster.start(directory.path(), document, capabilities, settings)) {
            if (!fsyncs()) {
                own.command(List.of("sync", "never", "servers"));
            }
            String addresses = ClusterDirectory.read(own.directory()).endpoints();
            document.at(addresses).write(directory.path());
            printer.say(document.schedule().size() + " faults are scheduled");
            RunResult result;
            try (RingKvClient observer = connect(addresses, tls())) {
                Nemesis faults = new Nemesis(
                        own,
                        document.schedule(),
                        observer,
                        tls(),
                        document.nodes() ? MemberIds.firstNodes(servers) : MemberIds.first(servers, managers),
                        printer::fault);
                result = run(directory, addresses, faults);
                sayWhetherHealed(faults);
            }
            if (result.verdict() == Verdict.OK || trial) {
                try {
                    own.destroyKeepingLogs(directory.logs());
                } catch (IOException e) {
                    printer.say("the cluster could not be removed: " + e.getMessage()); // which changes no verdict
                }
            } else {
                printer.say("the data of the cluster is kept in " + own.directory());
            }
            return result;
        }
    }

    /** Writes the history as soon as it is complete, because checking a long history may run out of memory. */
    private final class ProgressListener implements RunListener {
        private final RunDirectory directory;

        ProgressListener(RunDirectory directory) {
            this.directory = directory;
        }

        @Override
        public void begins(Runnable end) {
            if (!trial) {
                signal.take(() -> {
                    end.run();
                    printer.warn("the load has ended and the verdict follows; press Ctrl-C again to stop immediately");
                });
            }
        }

        @Override
        public void say(String text) {
            printer.say(text);
        }

        @Override
        public void second(int number, LiveCounts.Second counts) {
            printer.second(number, counts);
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
