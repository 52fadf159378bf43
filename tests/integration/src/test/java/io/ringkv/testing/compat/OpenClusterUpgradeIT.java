package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.Credentials;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.TlsOptions;
import io.ringkv.client.WriteOptions;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Three open nodes of the previous release move to a cluster key, while a client counts and no call may fail. */
@Tag("system")
@Tag("exclusive")
final class OpenClusterUpgradeIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int CONFIGURATION_ERROR = 78;

    private final AtomicReference<@Nullable RingKvClient> application = new AtomicReference<>();
    private final AtomicLong acknowledged = new AtomicLong();
    private final FutureTask<Long> writer = new FutureTask<>(this::count);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path root;

    private String connection = "";

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void stopsUntilTheOperatorHasDecidedAndThenLosesNoWrite() throws Exception {
        Path old = Release.latest().distribution(root);
        Path key = root.resolve("keys/cluster.key");
        Path admin = key.resolveSibling("admin.pem");
        TlsOptions trusting = TlsOptions.trusting(key.resolveSibling("ca.crt"));
        succeed("init --dir " + key.getParent());
        try (MixedCluster cluster = new MixedCluster(root)) {
            String endpoints = cluster.addresses(MixedCluster.NODES);
            connection = " --timeout 2m --endpoints " + endpoints;
            for (String name : MixedCluster.NODES) {
                cluster.start(name, old);
            }
            succeed("status --wait ready");
            try (RingKvClient plain = RingKvClient.connect(ClientOptions.of(endpoints))) {
                application.set(plain);
                new Thread(writer, "writer").start();

                cluster.stop("n1");
                Map<Path, String> before = FileFormatsTest.describe(cluster.data("n1"));
                assertStops(cluster, "default-key=" + root.resolve("absent"), "tls.mode to off");
                assertStops(cluster, "key=" + key, "tls.mode to allow");
                assertThat(FileFormatsTest.describe(cluster.data("n1"))).isEqualTo(before);

                restartAll(cluster, key, "allow");
                restartAll(cluster, key, "prefer");
                connection += " --tls-ca " + trusting.ca() + " --tls-cert " + admin + " --tls-key " + admin;
                succeed("role add app");
                succeed("role grant app readwrite count");
                succeed("user add app --role app --no-password");
                String token = succeed("user token app one").lines().findFirst().orElseThrow();
                try (RingKvClient secure = RingKvClient.connect(ClientOptions.builder()
                        .endpoints(endpoints)
                        .tls(trusting)
                        .credentials(Credentials.token(token))
                        .build())) {
                    application.set(secure);
                    awaitWrites();
                    restartAll(cluster, key, "require");
                    application.set(null);
                    assertThat(succeed("get count").strip())
                            .isEqualTo(writer.get().toString());
                }
            } finally {
                application.set(null);
            }
            EmbeddedCluster.await(PATIENCE, () -> cluster.count("n1", "enabled=true") > 0, () -> cluster.log("n1"));
            // Leaders may be moving back to the last node, which other checks report.
            assertThat(Commands.run("doctor" + connection).output())
                    .containsPattern("tls +ok")
                    .containsPattern("authentication +ok");
            assertThat(Commands.run("get count --endpoints " + endpoints + " --tls-ca " + trusting.ca())
                            .output())
                    .contains("UNAUTHENTICATED");
            System.out.println(acknowledged + " acknowledged writes, and no failed one");
        }
    }

    private long count() {
        WriteOptions options = WriteOptions.defaults().withTimeout(Duration.ofMinutes(1));
        for (RingKvClient client = application.get(); client != null; client = application.get()) {
            assertThat(client.blocking()
                            .increment(Bytes.utf8("count"), 1, options)
                            .value())
                    .isEqualTo(acknowledged.incrementAndGet());
        }
        return acknowledged.get();
    }

    private void awaitWrites() throws Exception {
        long target = acknowledged.get() + 20;
        EmbeddedCluster.await(PATIENCE, () -> acknowledged.get() > target || writer.isDone(), () -> "further writes");
        if (writer.isDone()) {
            throw new AssertionError("the writer has ended after " + writer.get() + " writes");
        }
    }

    private static void assertStops(MixedCluster cluster, String setting, String way) throws Exception {
        cluster.useSettings(setting);
        cluster.start("n1", MixedCluster.thisBuild());
        assertThat(cluster.exitCode("n1")).isEqualTo(CONFIGURATION_ERROR);
        assertThat(cluster.log("n1")).contains("has changed nothing", way);
    }

    private void restartAll(MixedCluster cluster, Path key, String mode) throws Exception {
        cluster.useSettings("key=" + key, "tls.mode=" + mode);
        for (String name : MixedCluster.NODES) {
            cluster.stop(name);
            cluster.start(name, MixedCluster.thisBuild());
            EmbeddedCluster.await(
                    PATIENCE, () -> cluster.count(name, "event=manager-started") > 0, () -> cluster.log(name));
            succeed("status --wait ready");
            awaitWrites();
        }
    }

    private String succeed(String command) {
        Commands.Result result = Commands.run(command + connection);
        assertThat(result.exitCode()).as("%s: %s", command, result.output()).isZero();
        return result.output();
    }
}
