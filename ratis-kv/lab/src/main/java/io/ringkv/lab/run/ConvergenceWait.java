package io.ringkv.lab.run;

import com.google.protobuf.ByteString;
import io.ringkv.client.Bytes;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.testing.lab.check.Verdict;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Waits after the load until all replicas report the same digest. It first writes once to every shard, so that all
 * replicas of a shard have the same last entry, however they reached their state. Used by one thread.
 */
final class ConvergenceWait {
    /** Servers report twice a second: after this time the managers know of all that was committed before. */
    private static final long REPORTS_NANOS = TimeUnit.MILLISECONDS.toNanos(1_200);

    private static final long POLL_MILLIS = 100;
    private static final Duration ANSWER = Duration.ofSeconds(2);

    /** The time, and waiting. */
    interface Clock {
        long nowNanos();

        void sleep(long millis) throws InterruptedException;

        static Clock of(Recorder recorder) {
            return new Clock() {
                @Override
                public long nowNanos() {
                    return recorder.nowNanos();
                }

                @Override
                public void sleep(long millis) throws InterruptedException {
                    TimeUnit.MILLISECONDS.sleep(millis);
                }
            };
        }
    }

    private final RingKvClient client;
    private final Clock clock;
    private final ReplicaWatch replicas;
    private final KeySpace space;
    private final Duration timeout;

    /** @param timeout how long writes are retried, and how long the replicas may take to converge */
    ConvergenceWait(RingKvClient client, Clock clock, ReplicaWatch replicas, KeySpace space, Duration timeout) {
        this.client = client;
        this.clock = clock;
        this.replicas = replicas;
        this.space = space;
        this.timeout = timeout;
    }

    /**
     * Writes once to every shard, again where it does not succeed.
     *
     * @return where it did not within the time, in words; empty if it did everywhere
     */
    String writeToAllShards(ShardMap map) throws InterruptedException {
        List<String> names = space.spread("end", 1, map, space::key);
        Map<String, String> refused = new LinkedHashMap<>();
        names.forEach(name -> refused.put(name, ""));
        long begin = clock.nowNanos();
        while (true) {
            for (String name : List.copyOf(refused.keySet())) {
                try {
                    client.blocking()
                            .put(
                                    space.key(name),
                                    Bytes.utf8("end"),
                                    WriteOptions.defaults().withTimeout(ANSWER));
                    refused.remove(name);
                } catch (RingKvException e) {
                    refused.put(name, String.valueOf(e.getMessage()));
                }
            }
            if (refused.isEmpty()) {
                return "";
            }
            if (clock.nowNanos() - begin >= timeout.toNanos()) {
                return refused.size() + " of " + names.size() + " shards for " + timeout.toSeconds()
                        + " s, last error: " + refused.values().iterator().next();
            }
            clock.sleep(POLL_MILLIS);
        }
    }

    /**
     * Returns as soon as they are found equal, or different, or time is over. To be called right after the last writes.
     *
     * @param quietNanos time of the last fault or write of the load
     */
    ReplicaFindings await(long quietNanos) throws InterruptedException {
        long begin = clock.nowNanos();
        Map<ByteString, Long> floors = Map.of();
        while (true) {
            long asked = clock.nowNanos();
            ClusterStatus status = status();
            if (status != null) {
                replicas.see(status, clock.nowNanos());
                // An earlier status may not reflect the last writes.
                if (floors.isEmpty() && asked - begin >= REPORTS_NANOS) {
                    floors = replicas.newestIndexes();
                }
            }
            ReplicaFindings findings = replicas.findings(floors, quietNanos);
            if (findings.verdict() != Verdict.UNKNOWN || clock.nowNanos() - begin > timeout.toNanos()) {
                return findings;
            }
            clock.sleep(POLL_MILLIS);
        }
    }

    /** The cluster status; null if it is unavailable or incomplete. */
    private @Nullable ClusterStatus status() {
        try {
            ClusterStatus status =
                    client.blocking().status(ReadOptions.defaults().withTimeout(ANSWER));
            return status.getComplete() ? status : null;
        } catch (RingKvException unanswered) {
            return null; // the caller retries, and reports UNKNOWN on timeout
        }
    }
}
