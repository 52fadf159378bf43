package io.ringkv.cli.doctor;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.Table;
import io.ringkv.cli.status.ProcessProbe;
import io.ringkv.cli.status.ServerSuspicionCommand;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.ServerSuspicion;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code ringkv doctor}. */
@Command(
        name = "doctor",
        description = {
            "Check the cluster for problems. Each finding comes with evidence, its impact and advice.",
            "With --machine, also checks this machine and the disk of a directory, where it briefly"
                    + " writes a temporary file.",
            "Exit code 8 if a check fails; warnings do not change the exit code."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv doctor",
            "  ringkv doctor --machine /var/lib/ringkv",
            "  ringkv doctor -o json | jq '.checks[] | select(.severity != \"OK\")'"
        })
public final class DoctorCommand extends ClientCommand {
    /** Keeps a manager that is down from delaying the whole report. */
    private static final long MANAGER_TIMEOUT_MILLIS = 2_000;

    @Option(
            names = "--machine",
            paramLabel = "DIRECTORY",
            description = "Also check this machine, and the disk that holds this directory.")
    private @Nullable Path directory;

    @Override
    protected int run(RingKvClient client, Console console) throws Exception {
        List<DoctorFinding> checks = new ArrayList<>(checkCluster(client));
        if (directory != null) {
            checks.addAll(checkMachine(directory));
        }
        if (console.json()) {
            console.document(
                    "checks", checks.stream().map(DoctorCommand::describe).toList());
        } else {
            print(checks, console);
        }
        boolean hasFailure = checks.stream().anyMatch(check -> check.severity() == DoctorFinding.Severity.FAILURE);
        return hasFailure ? ExitCode.UNHEALTHY.value() : 0;
    }

    /** An unreachable cluster is reported as a finding, so that the machine checks still run. */
    @SuppressWarnings("MixedMutabilityReturnType")
    private List<DoctorFinding> checkCluster(RingKvClient client) throws InterruptedException {
        try {
            ClusterView view = new ClusterView(
                    client.blocking().status(ReadOptions.defaults().withTimeout(timeout())));
            Map<String, ProcessIdentity> managers = managers(view);
            List<DoctorFinding> findings = new ArrayList<>(ClusterChecks.of(view, suspicions(client), managers));
            TlsChecks tls = TlsChecks.of(view, managers);
            findings.addAll(tls.findings(Instant.now()));
            findings.addAll(AccessChecks.of(view.status().getSignIn(), tls, shardMap(client)));
            findings.addAll(checkPasswords(client, view.status()));
            return findings;
        } catch (RingKvException e) {
            return List.of(DoctorFinding.failure(
                    "cluster", String.valueOf(e.getMessage()), "The state of the cluster is unknown.", helpFor(e)));
        }
    }

    /** Only an admin may read the hashes, and only from a leading manager. */
    private List<DoctorFinding> checkPasswords(RingKvClient client, ClusterStatus status) {
        if (!status.getSignIn().getAdmin() || !status.getComplete()) {
            return List.of();
        }
        try {
            return AccessChecks.ofPasswords(Shards.of(client).users(timeout()));
        } catch (RingKvException e) {
            return List.of(DoctorFinding.warning(
                    "passwords",
                    "not checked: " + e.getMessage(),
                    "An empty password would go unnoticed.",
                    "Run ringkv doctor again."));
        }
    }

    private static String helpFor(RingKvException failure) {
        if (FailureStatus.isTlsMismatch(failure)) {
            return "Check --tls-ca and the certificates; see docs/operate/security.md.";
        }
        return failure.code() == ErrorCode.NOT_BOOTSTRAPPED || failure.code() == ErrorCode.WRONG_CLUSTER
                ? "Follow the advice in the evidence; see also docs/operate/nodes.md."
                : "Start the cluster's processes, or give their addresses with --endpoints HOST:PORT.";
    }

    private List<ServerSuspicion> suspicions(RingKvClient client) throws InterruptedException {
        try {
            return ServerSuspicionCommand.ask(client, "", timeout());
        } catch (ExecutionException noLeader) {
            return List.of(); // the "managers" check reports this
        }
    }

    /** Returns the identities of the managers that answer, by label. */
    private Map<String, ProcessIdentity> managers(ClusterView view) {
        Map<HostPort, String> labels = new LinkedHashMap<>();
        for (ManagerStatus manager : view.status().getManagersList()) {
            String address = manager.getManager().getClientAddress();
            if (!address.isEmpty()) {
                labels.put(HostPort.parse(address), manager.getManager().getLabel());
            }
        }
        Map<String, ProcessIdentity> managers = new TreeMap<>();
        try (ProcessProbe probe = new ProcessProbe(
                List.copyOf(labels.keySet()),
                startLoops("ringkv-probe"),
                clientOptions().build().endpoints())) {
            probe.identify(Math.min(MANAGER_TIMEOUT_MILLIS, timeout().toMillis()))
                    .forEach((address, identity) ->
                            identity.ifPresent(found -> managers.put(String.valueOf(labels.get(address)), found)));
        }
        return managers;
    }

    private static List<DoctorFinding> checkMachine(Path directory) {
        refuseIf(!Files.isDirectory(directory), "--machine " + directory + " is not an existing directory");
        try {
            return MachineChecks.of(MachineFacts.measure(directory, NanoClock.system()));
        } catch (IOException e) {
            return List.of(DoctorFinding.failure(
                    "disk",
                    "writing to " + directory + " failed: " + e.getMessage(),
                    "A server cannot use this directory.",
                    "Check the path, its owner and permissions, and the disk."));
        }
    }

    private static Map<String, @Nullable Object> describe(DoctorFinding check) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        object.put("check", check.check().equals(NodeChecks.NODES) ? NodeChecks.SERVERS : check.check());
        object.put("severity", check.severity().name());
        object.put("evidence", check.evidence());
        object.put("impact", check.impact());
        object.put("help", check.help());
        return object;
    }

    private static void print(List<DoctorFinding> checks, Console console) {
        Table table = new Table("CHECK", "RESULT", "EVIDENCE");
        checks.forEach(check -> table.row(check.check(), result(check, console), check.evidence()));
        console.table(table);
        for (DoctorFinding check : checks) {
            if (check.severity() != DoctorFinding.Severity.OK) {
                console.line("");
                console.line(console.bold(check.check()) + ": " + check.impact());
                console.line("  " + check.help());
            }
        }
    }

    private static String result(DoctorFinding check, Console console) {
        return switch (check.severity()) {
            case OK -> console.green("ok");
            case WARNING -> console.yellow("WARNING");
            case FAILURE -> console.red("FAILURE");
        };
    }
}
