package io.ringkv.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * A minute of 64 times the callers that servers with a small heap can serve: they live, and refuse what they cannot do.
 */
@Tag("soak")
final class OverloadSoakIT {
    private static final Pattern FAILURE = Pattern.compile("problem: (?!throughput).*");
    private static final int END_MINUTES = 10;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path root;

    @Test
    void serversSurviveAMinuteOfFarTooManyCallers() throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.start(root);
                RingKvClient client = cluster.newClient()) {

            try (CommandRun overload = cluster.ringkv(
                    "overload", "--callers=256", "--warm-up=2s", "--time=60s", "--dir=" + root.resolve("cluster"))) {

                assertThat(overload.process().waitFor(END_MINUTES, TimeUnit.MINUTES))
                        .isTrue();
                assertThat(overload.exitCode()).as(overload.said()).isIn(0, 8);
                // How fast is a question of the machine; what happened is not.
                Matcher failure = FAILURE.matcher(overload.err());
                assertThat(failure.find()).as(overload.said()).isFalse();
            }
            ClusterProcesses.awaitReady(client);
            client.blocking().put(Bytes.utf8("after"), Bytes.utf8("all is well"));
        }
    }
}
