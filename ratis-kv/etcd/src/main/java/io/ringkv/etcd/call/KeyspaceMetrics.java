package io.ringkv.etcd.call;

import com.google.common.base.CaseFormat;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.ObjectArrays;
import io.grpc.Status;
import io.ringkv.common.time.NanoClock;
import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.metrics.Samples;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** What this server has seen of one keyspace, under the names of etcd's metrics. Thread-safe. */
public final class KeyspaceMetrics {
    /** A refusal counts for this long, so that a check once a minute finds it. */
    private static final long REFUSAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final Set<String> PROPOSALS =
            Set.of("Put", "DeleteRange", "Txn", "Compact", "LeaseGrant", "LeaseRevoke");

    private final NanoClock clock;
    private final LatencyHistogram fsyncs;
    private final Map<String, Calls> methods = new ConcurrentHashMap<>();
    private final LongAdder failedProposals = new LongAdder();
    private volatile @Nullable Long refusedNanos;
    private int shard;
    private long term;
    private long leaderChanges;

    /**
     * The metrics of all keyspaces. Tenants come and go, so the garbage collector may drop those that are neither used
     * nor scraped.
     */
    public static final class Registry {
        private record Life(String keyspace, long deletedMillis) {}

        private final Map<Life, KeyspaceMetrics> keyspaces = CacheBuilder.newBuilder()
                .softValues()
                .<Life, KeyspaceMetrics>build()
                .asMap();
        private final NanoClock clock;
        private final LatencyHistogram fsyncs;
        private final ToLongFunction<String> lastDeletions;

        /** For names that are never deleted. */
        public Registry(NanoClock clock, LatencyHistogram fsyncs) {
            this(clock, fsyncs, keyspace -> 0);
        }

        /**
         * @param fsyncs of this server's Raft logs
         * @param lastDeletions the time of a name's latest deletion, so that no tenant sees the numbers of the former
         *     one
         */
        public Registry(NanoClock clock, LatencyHistogram fsyncs, ToLongFunction<String> lastDeletions) {
            this.lastDeletions = lastDeletions;
            this.clock = clock;
            this.fsyncs = fsyncs;
        }

        public KeyspaceMetrics of(String keyspace) {
            Life life = new Life(keyspace, lastDeletions.applyAsLong(keyspace));
            KeyspaceMetrics known = keyspaces.get(life);
            return known != null ? known : keyspaces.computeIfAbsent(life, first -> new KeyspaceMetrics(clock, fsyncs));
        }
    }

    private KeyspaceMetrics(NanoClock clock, LatencyHistogram fsyncs) {
        this.clock = clock;
        this.fsyncs = fsyncs;
    }

    /** Counts the start of a call. The result takes its status at the end. */
    public Consumer<Status> begin(Method method) {
        Calls known = methods.get(method.path());
        Calls calls = known != null ? known : methods.computeIfAbsent(method.path(), first -> new Calls(method));
        calls.started.increment();
        long start = clock.nanos();
        return status -> {
            long now = clock.nanos();
            calls.durations.record(now - start);
            calls.handled(status.getCode()).increment();
            if (status.isOk()) {
                if (refusedNanos != null && calls.name.equals("Put")) {
                    forgetRefusal();
                }
            } else if (EtcdError.NO_SPACE.status().getDescription().equals(status.getDescription())) {
                refusedNanos = now;
            } else if (status.getCode() == Status.Code.UNAVAILABLE && PROPOSALS.contains(calls.name)) {
                failedProposals.increment();
            }
        };
    }

    /** Whether a write was refused for lack of space in the last minute, and no put has succeeded since. */
    public boolean hasRefusedForSpace() {
        Long refused = refusedNanos;
        return refused != null && clock.nanos() - refused < REFUSAL_NANOS;
    }

    public void forgetRefusal() {
        refusedNanos = null;
    }

    /** Notes the term of the keyspace's leader. Terms also reveal the changes between two scrapes. */
    public synchronized void seeLeader(int newShard, long newTerm) {
        // The child of a split starts with a term of its own.
        leaderChanges += newShard != shard ? 1 : Math.max(0, newTerm - term);
        term = newShard != shard ? newTerm : Math.max(term, newTerm);
        shard = newShard;
    }

    public synchronized void sample(Samples samples) {
        samples.counter(
                "etcd_server_leader_changes_seen_total", "Leader changes of the keyspace's shard", leaderChanges);
        samples.counter(
                "etcd_server_proposals_failed_total",
                "Writes that found no leader or timed out",
                failedProposals.sum());
        samples.histogram(
                "etcd_disk_wal_fsync_duration_seconds", "Time to write and fsync log entries on this server", fsyncs);
        methods.values().forEach(calls -> calls.sample(samples));
    }

    private static final class Calls {
        private final String service;
        private final String name;
        private final String type;
        private final LongAdder started = new LongAdder();
        private final Map<Status.Code, LongAdder> handled = new ConcurrentHashMap<>();
        private final LatencyHistogram durations = new LatencyHistogram();

        Calls(Method method) {
            int slash = method.path().lastIndexOf('/');
            service = method.path().substring(1, slash);
            name = method.path().substring(slash + 1);
            type = method.shape() == Method.Shape.UNARY
                    ? "unary"
                    : service.endsWith(".Watch") || service.endsWith(".Lease") ? "bidi_stream" : "server_stream";
            // A series that appears with its first failures has no rate for them.
            for (Status.Code code : Set.of(Status.Code.OK, Status.Code.UNAVAILABLE, Status.Code.RESOURCE_EXHAUSTED)) {
                handled.put(code, new LongAdder());
            }
        }

        LongAdder handled(Status.Code code) {
            LongAdder known = handled.get(code);
            return known != null ? known : handled.computeIfAbsent(code, first -> new LongAdder());
        }

        void sample(Samples samples) {
            String[] labels = {"grpc_service", service, "grpc_method", name, "grpc_type", type};
            samples.counter("grpc_server_started_total", "Calls that have started", started.sum(), labels);
            samples.histogram("grpc_server_handling_seconds", "Duration of the calls", durations, labels);
            handled.forEach((code, count) -> samples.counter(
                    "grpc_server_handled_total",
                    "Calls that have ended",
                    count.sum(),
                    ObjectArrays.concat(labels, new String[] {"grpc_code", goName(code)}, String.class)));
        }

        private static String goName(Status.Code code) {
            if (code == Status.Code.OK || code == Status.Code.CANCELLED) {
                return code == Status.Code.OK ? "OK" : "Canceled";
            }
            return CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, code.name());
        }
    }
}
