package io.ringkv.cli.cluster;

import io.ringkv.cli.backup.AtOption;
import io.ringkv.cli.backup.BackupInput;
import io.ringkv.cli.backup.BackupReport;
import io.ringkv.cli.backup.ConsoleProgress;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.CredentialOptions;
import io.ringkv.cli.command.RingKvTask;
import io.ringkv.cli.command.TlsFlags;
import io.ringkv.cli.output.Sizes;
import io.ringkv.cli.poll.Polling;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.Credentials;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.TlsOptions;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.wiring.ClientTls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.text.ListText;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.BootstrapReply;
import io.ringkv.rpc.BootstrapRequest;
import io.ringkv.rpc.ClusterSettings;
import io.ringkv.rpc.ManagerGrpc;
import io.ringkv.rpc.ManagerRecord;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.support.restore.Restore;
import io.ringkv.support.rpc.ChannelCache;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code ringkv cluster bootstrap}, which creates a cluster. Repeating it changes nothing. */
@Command(
        name = "bootstrap",
        description = "Create a cluster from running managers that do not belong to one yet. Safe to repeat.",
        footer = {
            "",
            "On machines with few cores, fewer shards are faster. Shards can be split",
            "later, but never merged.",
            "",
            "Examples:",
            "  ringkv cluster bootstrap --managers m1:8400,m2:8400,m3:8400 --servers 3",
            "  ringkv cluster bootstrap --managers m1:8400 --restore /backups/monday"
        })
public final class BootstrapCommand extends RingKvTask {

    private static final Duration STATUS_WAIT = Duration.ofSeconds(10);
    private static final int CHANNELS_MAX = 8;
    private static final int NAMED_MAX = 20;

    @Option(
            names = "--managers",
            required = true,
            paramLabel = "HOST:PORT,...",
            description = "Client addresses of all members of the shard manager: 1, 3 or 5.")
    private String managers = "";

    @Option(
            names = {"--servers", "--bootstrap-servers"},
            paramLabel = "N",
            description = "Place the shards once this many servers have joined. Default: ${DEFAULT-VALUE}.")
    private int servers = 3;

    @Option(
            names = "--shards",
            paramLabel = "N",
            description =
                    "Number of shards to start with. Default: at least 2, with a replica for every server and for every 4 cores.")
    private int shards;

    @Option(
            names = "--replication-factor",
            paramLabel = "N",
            description = "Replicas of each shard. Default: 3, or the number of servers if that is less.")
    private int replicationFactor;

    @Option(
            names = "--auto-split",
            paramLabel = "on|off",
            description = "Whether the cluster splits shards by itself; see ringkv cluster set. Default: on.")
    private @Nullable Switch autoSplit;

    /** The values of --auto-split. */
    enum Switch {
        ON,
        OFF
    }

    @Option(
            names = "--restore",
            paramLabel = "DIR",
            description =
                    "Fill the new cluster from this backup or archive; - is standard input. It is closed to users until all data is verified. If the command is interrupted, run it again.")
    private @Nullable Path restore;

    @Option(
            names = "--allow-missing-mirrors",
            description = "Exit with 0 although the backup lacks mirrors that were closed for a copy of their source.")
    private boolean allowsMissingMirrors;

    @Option(
            names = "--allow-later-fences",
            description = "Exit with 0 although keyspaces get a fence that the archive shows after the restored point.")
    private boolean allowsLaterFences;

    @Mixin
    private final AtOption at = new AtOption();

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description =
                    "How long to wait for the managers, and in a restore for the servers and each request. Default: 60s.")
    private Duration timeout = Duration.ofSeconds(60);

    @Mixin
    private final TlsFlags tls = new TlsFlags();

    @Mixin
    private final CredentialOptions credentials = new CredentialOptions();

    @Override
    protected int run(Console console) throws InterruptedException {
        List<HostPort> addresses = HostPort.parseList(managers);
        BootstrapRequest.Builder request = BootstrapRequest.newBuilder()
                .setAdaptiveDefaults(true)
                .setSettings(ClusterSettings.newBuilder()
                        .setExpectedServers(atLeast("--servers", servers, 1))
                        .setShards(atLeast("--shards", shards, 0))
                        .setReplicationFactor(atLeast("--replication-factor", replicationFactor, 0)));
        if (autoSplit != null) {
            request.getSettingsBuilder().setAutoSplit(autoSplit == Switch.ON);
        }
        addresses.forEach(address -> request.addManagerAddresses(address.toString()));
        Optional<Credentials> signIn = credentials.resolve(context());
        if (restore == null) {
            refuseIf(at.given(), "--at needs --restore");
            print(console, create(addresses, request.build(), signIn, console), null);
            return 0;
        }
        BootstrapReply reply;
        Backup backup;
        boolean restored;
        try (BackupInput input = new BackupInput(restore, context());
                ConsoleProgress progress = new ConsoleProgress(context().errTerminal(), console::draw)) {
            backup = input.check(at.cluster(context().clock()), progress);
            if (backup.users().getEnabled()
                    && signIn.isEmpty()
                    && tls.resolve(context().environment())
                            .flatMap(TlsOptions::certificate)
                            .isEmpty()) {
                throw RingKvException.builder(ErrorCode.UNAUTHENTICATED)
                        .sentence("The backup has authentication enabled, so nothing was created")
                        .advice("Run the command as an admin of the backup, with --user, --token-file or --tls-cert")
                        .build();
            }
            Manifest manifest = backup.manifest();
            Instant now = context().clock().instant();
            if (now.isBefore(manifest.created())) {
                console.warn(
                        "The clock of this machine is behind the time of the backup, so revisions may repeat those of an earlier restore.");
            }
            request.getSettingsBuilder().setBackupId(manifest.id()).setRestoreRevision(backup.restoreRevision(now));
            request.setRestoreBytes(manifest.dataBytes());
            reply = create(addresses, request.build(), signIn, console);
            restored = restore(backup, signIn, progress);
        }
        print(console, reply, backup.manifest());
        console.say(
                restored
                        ? "Restored and verified " + BackupReport.summarize(backup.manifest())
                        : "The backup was restored earlier; nothing was changed.");
        // Also in a repetition, because a job that retries a failure would otherwise report a success.
        List<String> missing = missingIn(backup);
        missing.forEach(console::warn);
        return missing.isEmpty() ? 0 : ExitCode.FAILURE.value();
    }

    /** Describes what has not returned as it was, or may not have. */
    private List<String> missingIn(Backup backup) {
        List<String> missing = new ArrayList<>();
        backup.unknownEnd().ifPresent(missing::add);
        List<String> fenced = backup.fencedLater();
        if (!fenced.isEmpty() && !allowsLaterFences) {
            missing.add("These keyspaces were fenced after this point, and take no writes: "
                    + ListText.firstOf(fenced, NAMED_MAX)
                    + ". If a successor will never serve, run ringkv keyspace set NAME --lift-fence. To accept the"
                    + " fences, repeat the command with --allow-later-fences.");
        }
        List<String> mirrors = backup.manifest().closedMirrors();
        if (!mirrors.isEmpty() && !allowsMissingMirrors) {
            missing.add("The cluster lacks these mirrors: " + String.join(", ", mirrors)
                    + ". Copy them again with ringkv keyspace mirror. To accept that, repeat the command with"
                    + " --allow-missing-mirrors.");
        }
        return missing;
    }

    private BootstrapReply create(
            List<HostPort> addresses, BootstrapRequest request, Optional<Credentials> signIn, Console console)
            throws InterruptedException {
        String authorization = signIn.map(Credentials::authorization).orElse(null);
        try (EventLoops loops = ClientTls.apply(
                        tls.resolve(context().environment()), () -> EventLoops.start(1, "ringkv-bootstrap"));
                ChannelCache channels = new ChannelCache(loops.withAuthorization(() -> authorization), CHANNELS_MAX)) {
            return ask(channels, addresses, request, console);
        }
    }

    private boolean restore(Backup backup, Optional<Credentials> signIn, Progress progress)
            throws InterruptedException {
        ClientOptions.Builder options = ClientOptions.builder().endpoints(managers);
        tls.resolve(context().environment()).ifPresent(options::tls);
        signIn.ifPresent(options::credentials);
        // Not the context's client: in a shell, that one belongs to another cluster.
        try (RingKvClient client = RingKvClient.connect(options.build())) {
            boolean restored = new Restore(backup, Shards.of(client), timeout, progress).run();
            awaitOpenInStatus(client);
            return restored;
        }
    }

    /** The managers learn of open shards by heartbeat, and a {@code status} right after this command must not fail. */
    private static void awaitOpenInStatus(RingKvClient client) throws InterruptedException {
        Polling polling = new Polling(STATUS_WAIT);
        try {
            boolean isClosed;
            do {
                isClosed = polling.status(client).getShardsList().stream().anyMatch(ShardStatus::getRestoring);
            } while (isClosed && polling.pause());
        } catch (RingKvException noStatus) {
            // The restore is complete all the same.
        }
    }

    private static int atLeast(String option, int value, int least) {
        refuseIf(value < least, option + " is " + value + "; the minimum is " + least);
        return value;
    }

    /** Tries the managers in turn until one gives a definitive answer. They may still be starting. */
    private BootstrapReply ask(
            ChannelCache channels, List<HostPort> addresses, BootstrapRequest request, Console console)
            throws InterruptedException {
        Polling polling = new Polling(timeout);
        for (int attempt = 0; ; attempt++) {
            HostPort manager = addresses.get(attempt % addresses.size());
            ManagerGrpc.ManagerStub stub = ManagerGrpc.newStub(channels.to(manager))
                    .withDeadlineAfter(polling.remainingMillis(), TimeUnit.MILLISECONDS);
            try {
                return Unary.call(stub::bootstrap, request).get();
            } catch (ExecutionException e) {
                RingKvException failure = FailureStatus.toException(e);
                if (!isTransient(failure.family()) || !polling.pause()) {
                    throw failure;
                }
                if (console.verbose()) {
                    console.say(String.valueOf(failure.getMessage()));
                }
            }
        }
    }

    private static boolean isTransient(ErrorFamily family) {
        return switch (family) {
            case UNAVAILABLE, NOT_LEADER, OVERLOADED, OUTCOME_UNKNOWN -> true;
            case OK, INVALID_ARGUMENT, NOT_FOUND, CONDITION_FAILED, STALE, READ_ONLY, FORBIDDEN, INTERNAL -> false;
        };
    }

    private static void print(Console console, BootstrapReply reply, @Nullable Manifest restored) {
        String cluster = IdMessages.clusterId(reply.getClusterId()).toString();
        ClusterSettings settings = reply.getSettings();
        switch (console.format()) {
            case JSON, JSONL -> {
                Map<String, @Nullable Object> document = Console.document();
                document.put("cluster", cluster);
                document.put("created", reply.getCreated());
                document.put("expectedServers", settings.getExpectedServers());
                document.put("shards", settings.getShards());
                document.put("replicationFactor", settings.getReplicationFactor());
                document.put("managers", describe(reply.getManagersList()));
                if (restored != null) {
                    document.put("restored", BackupReport.describe(restored));
                }
                console.document(document);
            }
            case RAW, TABLE, SVG -> {
                console.line(cluster);
                console.say((reply.getCreated() ? "Created" : "The cluster already exists") + ": "
                        + Sizes.count(reply.getManagersCount(), "manager") + ", "
                        + (settings.getShardsIsMinimum() ? "at least " : "")
                        + Sizes.count(settings.getShards(), "shard") + " with "
                        + Sizes.count(settings.getReplicationFactor(), "replica") + ", placed once the cluster has "
                        + Sizes.count(settings.getExpectedServers(), "server") + ".");
            }
        }
    }

    private static List<Map<String, @Nullable Object>> describe(List<ManagerRecord> managers) {
        List<Map<String, @Nullable Object>> described = new ArrayList<>();
        for (ManagerRecord manager : managers) {
            Map<String, @Nullable Object> object = new LinkedHashMap<>();
            object.put("id", IdMessages.managerId(manager.getManagerId()).toString());
            object.put("label", manager.getLabel());
            object.put("clientAddress", manager.getClientAddress());
            object.put("peerAddress", manager.getPeerAddress());
            object.put("raftAddress", manager.getRaftAddress());
            described.add(object);
        }
        return described;
    }
}
