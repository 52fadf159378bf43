package io.ringkv.app;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.RingKvTask;
import io.ringkv.cli.output.Sizes;
import io.ringkv.cli.shell.Shell;
import io.ringkv.cli.shell.ShellConnection;
import io.ringkv.cli.shell.Syntax;
import io.ringkv.client.ClientOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code ringkv dev}, which runs a whole cluster in this process and offers a prompt. */
@Command(
        name = "dev",
        description = {
            "Run three managers and three servers in this process, with the prompt of ringkv shell.",
            "Commands from a pipe run until one fails, as with --exec.",
            "Unless --data is given, data is kept in a temporary directory that is deleted on exit."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv dev",
            "  ringkv dev --exec \"put hello world; get hello; status\"",
            "  ringkv dev --data /tmp/my-ring --shards 12"
        })
public final class DevCommand extends RingKvTask {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    @Option(
            names = "--servers",
            paramLabel = "N",
            defaultValue = "3",
            description = "Number of KV servers. Default: 3.")
    private int servers = 3;

    @Option(
            names = "--managers",
            paramLabel = "N",
            defaultValue = "3",
            description = "Number of managers: 1, 3 or 5. Default: 3.")
    private int managers = 3;

    @Option(
            names = "--shards",
            paramLabel = "N",
            defaultValue = "0",
            description = "Number of shards to start with. Default: as for ringkv cluster bootstrap.")
    private int shards;

    @Option(names = "--data", paramLabel = "DIR", description = "Keep the data in this directory.")
    private @Nullable Path data;

    @Option(
            names = "--etcd-port",
            paramLabel = "PORT",
            description = "Serve etcd's API on this port of the first server, and on free ports of the others.")
    private @Nullable Integer etcdPort;

    @Option(
            names = "--exec",
            paramLabel = "COMMANDS",
            description = "Run these semicolon-separated commands and exit. Stops at the first command that "
                    + "fails, and exits with its code.")
    private @Nullable String commands;

    @Override
    protected int run(Console console) throws IOException, InterruptedException {
        Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
        if (data == null && !Files.isWritable(temporary)) {
            throw RingKvException.builder(ErrorCode.DATA_DIRECTORY_UNREADABLE)
                    .sentence("The temporary directory " + temporary + " is not writable")
                    .advice("Name a writable directory with --data or TMPDIR")
                    .build();
        }
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(servers)
                .withManagers(managers)
                .withShards(shards)
                .withAutoSplit(true);
        if (etcdPort != null) {
            options =
                    options.withServerSetting("etcd.port", "0").withServerSetting("s1:etcd.port", etcdPort.toString());
        }
        try (EmbeddedCluster cluster =
                EmbeddedCluster.start(data == null ? options : options.withDirectory(data.toAbsolutePath()))) {
            ClientOptions.Builder client = ClientOptions.builder().endpoints(cluster.endpoints());
            try (ShellConnection connection =
                    new ShellConnection(context().connector(), client, cluster.client(), CONNECT_TIMEOUT)) {
                Shell shell = new Shell(commandTree(), context(), connection, List.of());
                if (commands != null) {
                    return shell.run(commands, Syntax.DEV_SCRIPT);
                }
                console.say("Cluster of " + Sizes.count(servers, "server") + " and " + Sizes.count(managers, "manager")
                        + " is ready. To use it from another terminal, run");
                console.say("  export RINGKV_ENDPOINTS=" + cluster.endpoints());
                if (etcdPort != null) {
                    console.say("  export ETCDCTL_ENDPOINTS="
                            + cluster.server("s1").gateway().addresses().get("etcd"));
                }
                return shell.runInput(console, Syntax.DEV_SCRIPT);
            }
        }
    }
}
