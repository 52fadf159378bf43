package io.ringkv.app;

import com.google.common.util.concurrent.Uninterruptibles;
import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.OtherCluster;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.mirror.SourceCluster;
import io.ringkv.mirror.TargetCluster;
import io.ringkv.mirror.cluster.ClusterUsers;
import io.ringkv.mirror.cluster.KeyspaceListing;
import io.ringkv.mirror.cluster.ShardWorkers;
import io.ringkv.mirror.cluster.Workers;
import io.ringkv.mirror.etcd.EtcdSource;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.support.HostPort;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Base class of the commands that connect a mirror with its source. */
abstract class MirroringCommand extends ClientCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "NAME",
            description = "The name of the mirror's keyspace. Default: default.")
    private @Nullable String name;

    @Option(names = "--all", description = "Take all keyspaces of another RingKV cluster, in place of one.")
    private boolean isAll;

    @Mixin
    private final EtcdOptions etcd = new EtcdOptions();

    @Option(
            names = "--from-cluster",
            paramLabel = "HOST:PORT,...",
            description = "Addresses of the RingKV cluster that is the source.")
    private String cluster = "";

    @Option(
            names = "--from-profile",
            paramLabel = "NAME",
            description = "The profile with that cluster's addresses, TLS files and admin.")
    private String profile = "";

    final RandomGenerator random = new SecureRandom();

    @Override
    protected final Duration defaultTimeout() {
        return TIMEOUT;
    }

    final String name() {
        return Objects.requireNonNullElse(name, KeyspaceMessages.DEFAULT_NAME);
    }

    final boolean isAll() {
        return isAll;
    }

    final boolean namesEtcd() {
        return !etcd.endpoints().isEmpty();
    }

    final boolean namesCluster() {
        return !cluster.isEmpty() || !profile.isEmpty();
    }

    abstract int execute(RingKvClient client, Console console);

    /** A signal interrupts the command, and the process waits until it has left both sides in a known state. */
    @Override
    protected final int run(RingKvClient client, Console console) {
        refuseIf(isAll && (name != null || namesEtcd()), "--all takes neither a name nor --from-etcd");
        refuseIf(namesEtcd() && namesCluster(), "Give either --from-etcd, or --from-cluster and --from-profile");
        // Checks the connection and the user's rights before the command asks for a password.
        requireReachable(client);
        Thread command = Thread.currentThread();
        CountDownLatch ended = new CountDownLatch(1);
        Duration patience = timeout().multipliedBy(3);
        Thread hook = new Thread(() -> {
            command.interrupt();
            var unused = Uninterruptibles.awaitUninterruptibly(ended, patience);
        });
        Runtime.getRuntime().addShutdownHook(hook);
        RuntimeException failure = null;
        try {
            return execute(client, console);
        } catch (RingKvException e) {
            failure = e;
            throw e;
        } finally {
            try {
                Runtime.getRuntime().removeShutdownHook(hook);
            } catch (IllegalStateException isEnding) {
                // The process ends before the caller could print the failure.
                if (failure != null) {
                    console.warn(String.valueOf(failure.getMessage()));
                }
                console.flush();
            }
            ended.countDown();
        }
    }

    /** One shard that is down must not stop the keyspaces of the others. */
    private void requireReachable(RingKvClient client) {
        new KeyspaceListing(Shards.of(client), timeout(), NanoClock.system()).requireReachable();
    }

    final TargetCluster targets(RingKvClient client, Progress progress, Console console) {
        return new TargetCluster(
                Shards.of(client),
                ClusterUsers.of(client, timeout(), text -> console.warn("Warning: " + text)),
                progress,
                random,
                timeout(),
                NanoClock.system());
    }

    final Workers workers(Shards... clusters) {
        return new ShardWorkers(List.of(clusters), timeout());
    }

    /** @param recorded the keyspace's source, whose addresses it takes if no option names any */
    final <T> T withEtcd(KeyspaceMirror.Source recorded, Function<EtcdSource, T> action) {
        return etcd.with(namesEtcd() ? etcd.endpoints() : recorded.getAddress(), timeout(), context(), source -> {
            source.prefer(recorded.getId());
            return action.apply(source);
        });
    }

    /** The addresses of the cluster that the options name; empty if they name none. */
    final String namedCluster() {
        return namesCluster() ? addressOf(OtherCluster.options(cluster, profile, context())) : "";
    }

    private static String addressOf(ClientOptions options) {
        return options.endpoints().stream().map(HostPort::toString).collect(Collectors.joining(","));
    }

    /** @param recorded the address to take if no option names one */
    final <T> T withCluster(
            String recorded, Function<SourceCluster, T> action, Function<RingKvException, T> ifUnreachable) {
        ClientOptions options = OtherCluster.options(namesCluster() ? cluster : recorded, profile, context());
        String address = addressOf(options);
        try (RingKvClient source = RingKvClient.connect(options)) {
            try {
                requireReachable(source);
            } catch (RingKvException e) {
                return ifUnreachable.apply(RingKvException.builder(e.code())
                        .sentence("Cannot read the source cluster at " + address + ", so nothing was changed")
                        .cause(e)
                        .advice("Check --from-cluster, and the TLS files and the admin of --from-profile")
                        .build());
            }
            return action.apply(new SourceCluster(
                    Shards.of(source),
                    ClusterUsers.of(source, timeout(), warning -> {}),
                    address,
                    timeout(),
                    NanoClock.system()));
        }
    }
}
