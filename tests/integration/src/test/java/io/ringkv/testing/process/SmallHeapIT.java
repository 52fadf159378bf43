package io.ringkv.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One server process with 192 MiB of heap and 48 replicas, whose open log segments alone would fill that heap. */
@Tag("system")
@Tag("exclusive")
class SmallHeapIT {

    private static final int VALUE_BYTES = 16 << 10;
    private static final int PUTS = 3 * (192 << 20) / VALUE_BYTES;
    private static final int KEYS = 2_048;
    private static final int IN_FLIGHT = 256;

    @Test
    void takesThreeTimesItsHeapInPuts(@TempDir Path root) {
        try (ClusterProcesses cluster = ClusterProcesses.start(
                        root,
                        "--servers",
                        "1",
                        "--managers",
                        "1",
                        "--shards",
                        "48",
                        "--auto-split",
                        "off",
                        "--replication-factor",
                        "1");
                RingKvClient client = cluster.newClient()) {
            WriteOptions patient = WriteOptions.defaults().withTimeout(ClusterProcesses.PATIENCE);
            Deque<CompletableFuture<?>> inFlight = new ArrayDeque<>();
            for (int put = 0; put < PUTS; put++) {
                inFlight.add(client.put(key(put), value(put), patient));
                if (inFlight.size() == IN_FLIGHT) {
                    inFlight.remove().join();
                }
            }
            inFlight.forEach(CompletableFuture::join);

            for (int put = PUTS - KEYS; put < PUTS; put += 16) {
                assertThat(client.blocking().get(key(put)).value()).contains(value(put));
            }
            try (CommandRun doctor = cluster.ringkv("doctor")) {
                int unused = doctor.exitCode();
                assertThat(doctor.out()).containsPattern("s1 has 48 of \\d+ replicas \\(\\d+ more fit");
            }
        }
    }

    private static Bytes key(int put) {
        return Bytes.utf8("key " + put % KEYS);
    }

    private static Bytes value(int put) {
        byte[] value = new byte[VALUE_BYTES];
        Arrays.fill(value, (byte) (put / KEYS + put));
        return Bytes.wrap(value);
    }
}
