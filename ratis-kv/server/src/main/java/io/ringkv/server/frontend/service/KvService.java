package io.ringkv.server.frontend.service;

import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.netty.channel.EventLoopGroup;
import io.ringkv.admission.Admission;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.time.NanoClock;
import io.ringkv.memory.FairPool;
import io.ringkv.memory.MemoryBudget;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.server.barrier.ReadBarrier;
import io.ringkv.server.batch.ShardBatchers;
import io.ringkv.server.frontend.FrontendContext;
import io.ringkv.server.frontend.FrontendMetrics;
import io.ringkv.server.frontend.FrontendSettings;
import io.ringkv.server.frontend.QuorumLossDetector;
import io.ringkv.server.frontend.RedirectHints;
import io.ringkv.server.frontend.ServingState;
import io.ringkv.server.frontend.SessionTableLimit;
import io.ringkv.server.frontend.ShardMapSource;
import io.ringkv.server.frontend.codec.FrameMarshallers;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.frontend.codec.WireBuffer;
import io.ringkv.server.frontend.read.Freshness;
import io.ringkv.server.frontend.read.ReadExecutor;
import io.ringkv.server.frontend.read.ReadThreads;
import io.ringkv.server.frontend.write.LeaseCheck;
import io.ringkv.server.lock.KeyLockQueues;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.store.disk.DiskWatch;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.engine.EngineStats;
import io.ringkv.support.time.Scheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@code Kv} gRPC service of one server.
 *
 * <p>Its owner must call {@link #tick} every heartbeat interval, {@link #sweepIn} once, and {@link #ringEpochChanged}
 * when the shard map changes. Thread-safe.
 */
public final class KvService {
    /** Without requests, a sweep only recounts the sessions and forgets closed replicas. */
    private static final long IDLE_SWEEP_MILLIS = 1_000;

    private final EventLoopGroup loops;
    private final RequestDispatcher dispatcher;
    private final Handshake handshake;
    private final ClientStreams streams;
    private final ReadExecutor reads;
    private final ShardBatchers batchers;
    private final ReplicaHost host;

    private KvService(Parts parts, FrontendContext context) {
        this.loops = parts.loops();
        this.host = parts.host();
        this.batchers = parts.batchers();
        this.streams = new ClientStreams(parts.settings(), parts.metrics(), parts.clock(), context.resultBytes());
        this.handshake = new Handshake(
                parts.cluster(),
                parts.server(),
                parts.software(),
                parts.settings(),
                () -> ringEpoch(parts.shardMaps()));
        this.reads = new ReadExecutor(
                context,
                parts.barrier(),
                parts.readThreads(),
                task -> EventLoops.running(loops).execute(task),
                parts.freshness(),
                parts.admission().pressure());
        this.dispatcher = new RequestDispatcher(
                context,
                parts.host(),
                parts.batchers(),
                reads,
                new LeaseCheck(parts.client(), parts.readThreads().executor()),
                new KeyspaceTurns(loops, context, parts.admission()));
    }

    /**
     * The service's dependencies.
     *
     * @param loops event loops the listener lives on
     * @param host replicas
     * @param batchers where writes go
     * @param barrier where linearizable reads go
     * @param readThreads threads for reads that may touch the disk
     * @param freshness age of unconfirmed state
     * @param shardMaps newest shard map
     * @param cluster cluster of the server, null before it has joined one
     * @param server id of the server
     * @param software name and version
     * @param settings limits
     * @param metrics counters
     * @param clock for deadlines
     * @param disk whether data may grow
     * @param admission the shares of keyspaces
     * @param client has the rights of a member
     */
    public record Parts(
            EventLoopGroup loops,
            ReplicaHost host,
            ShardBatchers batchers,
            ReadBarrier barrier,
            ReadThreads readThreads,
            Freshness freshness,
            ShardMapSource shardMaps,
            Supplier<@Nullable ClusterId> cluster,
            ServerId server,
            String software,
            FrontendSettings settings,
            MemoryBudget memory,
            FrontendMetrics metrics,
            NanoClock clock,
            DiskWatch disk,
            Admission admission,
            Supplier<RingKvClient> client) {}

    /** Creates the service. It rejects all requests until {@link #setState} switches it to serving. */
    public static KvService of(Parts parts) {
        FairPool requestBytes = new FairPool(parts.settings().requestBytesMax());
        // Clients that hold no results may fill this pool to twice its limit.
        FairPool resultBytes = new FairPool(
                Math.min(parts.settings().requestBytesMax(), parts.memory().resultBytes() / 2));
        parts.metrics().watch(requestBytes, resultBytes);
        return new KvService(
                parts,
                new FrontendContext(
                        parts.settings(),
                        parts.clock(),
                        parts.metrics(),
                        new RedirectHints(parts.shardMaps()),
                        new QuorumLossDetector(
                                parts.shardMaps(), parts.settings().leaderlessMillis()),
                        requestBytes,
                        resultBytes,
                        // Waiting requests leave memory for the commits that they wait for.
                        new KeyLockQueues(parts.clock(), parts.memory().requestBytes() / 2),
                        new SessionTableLimit(parts.memory().sessionBytes()),
                        parts.disk()));
    }

    /** Returns the service definition to register with a listener. */
    public ServerServiceDefinition bind() {
        MethodDescriptor<byte[], WireBuffer> stream = KvGrpc.getStreamMethod().toBuilder(
                        FrameMarshallers.RECEIVED, FrameMarshallers.SENT)
                .build();
        // Declared as server streaming, which is the same on the wire: gRPC sends a unary reply only when the call is
        // closed, and a closed call cannot be reset.
        MethodDescriptor<byte[], WireBuffer> execute = KvGrpc.getExecuteMethod().toBuilder(
                        FrameMarshallers.RECEIVED, FrameMarshallers.SENT)
                .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
                .build();
        return ServerServiceDefinition.builder(KvGrpc.SERVICE_NAME)
                // Each lives on the loop that runs this, so that answers are sent where frames are read.
                .addMethod(stream, (call, headers) -> {
                    ClientStream client =
                            new ClientStream(call, EventLoops.running(loops), dispatcher, handshake, streams);
                    client.start();
                    return client;
                })
                .addMethod(execute, (call, headers) -> {
                    UnaryCall client = new UnaryCall(call, EventLoops.running(loops), dispatcher, handshake, streams);
                    client.start();
                    return client;
                })
                .build();
    }

    /** Whether requests are taken from now on. */
    public void setState(ServingState state) {
        dispatcher.setState(state);
    }

    public KeyLockQueues locks() {
        return dispatcher.context().locks();
    }

    /** Sends keepalives and closes idle streams. */
    public void tick() {
        streams.tick(dispatcher.context());
    }

    /**
     * Has {@link #sweep} run in the lane, at the sweep interval while any request is unanswered, and rarely otherwise.
     */
    public void sweepIn(Scheduler.Lane lane) {
        int sweepMillis = dispatcher.context().settings().sweepMillis();
        Runnable sweepAndContinue = () -> {
            sweep();
            if (unansweredBytes() > 0) {
                dispatcher.onRequest.run();
            }
        };
        Scheduler.Alarm sweeps = lane.repeat(sweepAndContinue, Math.max(sweepMillis, IDLE_SWEEP_MILLIS));
        dispatcher.onRequest = () -> sweeps.within(sweepMillis);
    }

    /** Rejects waiting requests whose deadline has passed. */
    public void sweep() {
        batchers.sweep(host);
        locks().sweep();
        dispatcher.context().sessions().recount(replicaStats());
        reads.sweep();
    }

    /** Tells clients that there is a newer shard map. */
    public void ringEpochChanged() {
        streams.ringEpochChanged();
    }

    /** Memory taken by requests that are not answered yet; 0 = all are. */
    public long unansweredBytes() {
        return dispatcher.context().requestBytes().used();
    }

    /** Followers count too, because they hold the same session tables as their leaders. */
    private List<EngineStats> replicaStats() {
        List<EngineStats> stats = new ArrayList<>();
        for (ShardReplica replica : host.replicas()) {
            try {
                stats.add(replica.stats());
            } catch (EngineClosedException | RingKvException stopping) {
                // A replica that has just stopped has no sessions.
            }
        }
        return stats;
    }

    /** How full each kind of limited table is, from 0 to 1. Of the tables of shards, the fullest counts. */
    public Map<String, Double> tableFill() {
        SessionTableLimit limit = dispatcher.context().sessions();
        double sessions = 0;
        double leases = 0;
        for (ShardReplica replica : host.replicas()) {
            try {
                if (replica.serving()) {
                    EngineStats stats = replica.stats();
                    sessions = Math.max(
                            sessions,
                            Math.max(
                                    (double) stats.sessions() / limit.sessionsMax(stats),
                                    (double) stats.sessionBytes() / limit.bytesMax(stats)));
                    leases = Math.max(
                            leases, (double) replica.reader().summary().counts().leases() / Limits.MAX_LEASES);
                }
            } catch (EngineClosedException | RingKvException stopping) {
                // A replica that has just stopped has no tables.
            }
        }
        return Map.of(
                "sessions",
                sessions,
                "leases",
                leases,
                "watches",
                reads.watchFill(),
                "streams",
                (double) streams.count() / streams.capacity());
    }

    /** Batch streams that are open. */
    public int openStreams() {
        return streams.count();
    }

    /** Ends all streams. Requests that are not answered by then are in doubt for their clients. */
    public void closeStreams() {
        streams.closeAll(Refusal.of(ErrorCode.SHUTTING_DOWN, "The server is stopping"));
    }

    private static long ringEpoch(ShardMapSource source) {
        var map = source.shardMap();
        return map == null ? 0 : map.ringEpoch();
    }
}
