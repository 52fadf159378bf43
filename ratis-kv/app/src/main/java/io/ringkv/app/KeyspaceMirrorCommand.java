package io.ringkv.app;

import io.ringkv.cli.backup.ConsoleProgress;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.keyspace.KeyspaceCommand.LimitOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.time.NanoClock;
import io.ringkv.mirror.MirrorOptions;
import io.ringkv.mirror.MirrorRun;
import io.ringkv.mirror.TargetCluster;
import io.ringkv.rpc.KeyspaceRecord;
import java.time.InstantSource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code ringkv keyspace mirror}. */
@Command(
        name = "mirror",
        description = {
            "Keep a keyspace equal to a running etcd, or to a keyspace of another cluster, with its revisions, leases and users.",
            "It runs until the keyspace is promoted. It may be killed, and continues when it is started again."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv keyspace mirror default --from-etcd 10.0.0.5:2379,10.0.0.6:2379",
            "  ringkv keyspace mirror --all --from-cluster kv1:7400 --endpoints far1:7400"
        })
final class KeyspaceMirrorCommand extends MirroringCommand {
    @Option(names = "--source", paramLabel = "NAME", description = "The name in the other cluster, if that differs.")
    private String original = "";

    @Option(names = "--without-users", description = "Leave the keyspace's users and roles as they are.")
    private boolean withoutUsers;

    @Option(names = "--once", description = "End as soon as the mirror has caught up. The keyspace stays a mirror.")
    private boolean once;

    @Option(
            names = "--accept-source",
            description =
                    "Replace the keys, users and limits of a mirror that its source does not continue. Implies --once.")
    private boolean acceptsSource;

    @Mixin
    private final LimitOptions limits = new LimitOptions();

    @Override
    int execute(RingKvClient client, Console console) {
        refuseIf(!namesEtcd() && !namesCluster(), "Give --from-etcd, --from-cluster or --from-profile");
        refuseIf(
                !original.isEmpty() && (isAll() || namesEtcd()),
                "--source names one keyspace of another RingKV cluster");
        MirrorOptions options = new MirrorOptions(
                random.nextLong(1, Long.MAX_VALUE),
                limits.limits(),
                withoutUsers,
                // Under a supervisor, the flag would also accept every later source.
                once || acceptsSource,
                acceptsSource,
                NanoClock.system(),
                InstantSource.system(),
                console::say);
        try (ConsoleProgress progress = new ConsoleProgress(context().errTerminal(), console::draw)) {
            TargetCluster targets = targets(client, isAll() ? Progress.NONE : progress, console);
            if (namesEtcd()) {
                KeyspaceRecord keyspace = Waits.result(
                        Shards.of(client).keyspace(name(), timeout()).describe());
                return withEtcd(keyspace.getMirror().getSource(), etcd -> {
                    if (acceptsSource) {
                        etcd.requireOneEtcd();
                    }
                    new MirrorRun(targets, options, workers(Shards.of(client))).run(name(), etcd);
                    return 0;
                });
            }
            return withCluster(
                    "",
                    cluster -> {
                        MirrorRun run = new MirrorRun(targets, options, workers(Shards.of(client), cluster.shards()));
                        if (isAll()) {
                            run.runAll(cluster);
                        } else {
                            run.run(name(), cluster.keyspace(original.isEmpty() ? name() : original, name()));
                        }
                        return 0;
                    },
                    unreachable -> {
                        throw unreachable;
                    });
        }
    }
}
