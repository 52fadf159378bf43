package io.ringkv.app;

import com.google.common.util.concurrent.Uninterruptibles;
import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.OtherCluster;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.EtcdSource;
import io.ringkv.etcd.mirror.MirrorTarget;
import io.ringkv.etcd.mirror.SourceCluster;
import io.ringkv.rpc.support.HostPort;
import java.security.SecureRandom;
import java.time.Duration;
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
        Waits.result(Shards.of(client).keyspace(name(), timeout()).describe());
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

    final MirrorTarget target(RingKvClient client, String keyspace, Progress progress, Console console) {
        return new MirrorTarget(
                client,
                new KeyspaceCopy(Shards.of(client).keyspace(keyspace, timeout()), progress),
                random,
                text -> console.warn("Warning: " + text));
    }

    /** @param recorded the address to take if no option names one */
    final <T> T withEtcd(String recorded, Function<EtcdSource, T> action) {
        return etcd.with(namesEtcd() ? etcd.endpoints() : recorded, timeout(), context(), action);
    }

    /** Like {@link #withEtcd}. */
    final <T> T withCluster(String recorded, Function<SourceCluster, T> action) {
        ClientOptions options = OtherCluster.options(namesCluster() ? cluster : recorded, profile, context());
        String address = options.endpoints().stream().map(HostPort::toString).collect(Collectors.joining(","));
        try (RingKvClient source = RingKvClient.connect(options)) {
            try {
                Waits.result(Shards.of(source).keyspace(name(), timeout()).describe());
            } catch (RingKvException e) {
                throw RingKvException.builder(e.code())
                        .sentence("Cannot read the source cluster at " + address + ", so nothing was changed")
                        .cause(e)
                        .advice("Check --from-cluster, and the TLS files and the admin of --from-profile")
                        .build();
            }
            return action.apply(new SourceCluster(source, address, timeout(), NanoClock.system()));
        }
    }
}
