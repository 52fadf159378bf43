package io.ringkv.manager.recovery;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.control.ClusterLog;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.rpc.AnnounceRequest;
import io.ringkv.rpc.support.EventLoops;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Contacts the servers that send the leading manager no heartbeats, because a recovery may lie between it and them. A
 * recovered group gives them its term and shard map. A leader that finds a map of a later generation gives up its
 * membership, so an old majority that returns dissolves itself. Confined to the control thread.
 */
public final class GenerationCheck {
    /** How often {@link #tick} is to be called. */
    public static final long TICK_MILLIS = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(GenerationCheck.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int CALLS_AT_ONCE = 32;

    /** Most clusters are never recovered, and should not spend much on servers that are down. */
    private static final int TICKS_PER_CHECK_BEFORE_RECOVERY = 3;

    private final ClusterLog log;
    private final Supplier<List<ServerRecord>> servers;
    private final RecoveryCalls calls;
    private final Executor thread;
    private final Runnable onSuperseded;
    private final Set<ServerId> calling = new TreeSet<>();
    private long ticks;
    private int turn;

    /**
     * Creates the check.
     *
     * @param servers those to contact; none unless this manager leads
     * @param onSuperseded may be called more than once
     */
    public GenerationCheck(
            ClusterLog log,
            Supplier<List<ServerRecord>> servers,
            EventLoops loops,
            Executor thread,
            Runnable onSuperseded) {
        this.log = log;
        this.servers = servers;
        this.calls = new RecoveryCalls(loops, TIMEOUT);
        this.thread = thread;
        this.onSuperseded = onSuperseded;
    }

    /** Contacts the next servers. */
    public void tick() {
        List<ServerRecord> unheard = servers.get();
        ClusterState state = log.state();
        long generation = Generations.of(state.ringEpoch());
        ticks = unheard.isEmpty() ? 0 : ticks + 1;
        if (unheard.isEmpty() || (generation == 0 && ticks % TICKS_PER_CHECK_BEFORE_RECOVERY != 0)) {
            return;
        }
        AnnounceRequest.Builder request = AnnounceRequest.newBuilder()
                .setClusterId(IdMessages.toBytes(state.requireBootstrapRecord().cluster()))
                .setManagerTerm(log.leadership().term());
        if (generation > 0) {
            request.setShardMap(ShardMapMessages.toMessage(state.shardMap()));
        }
        for (int i = 0; i < unheard.size() && calling.size() < CALLS_AT_ONCE; i++) {
            turn = (turn + 1) % unheard.size();
            announce(unheard.get(turn), request.build(), generation);
        }
    }

    private void announce(ServerRecord server, AnnounceRequest request, long generation) {
        if (calling.add(server.id())) {
            var unused = calls.announce(server.peerAddress(), request)
                    .whenCompleteAsync(
                            (reply, failure) -> {
                                calling.remove(server.id());
                                if (failure == null && Generations.of(reply.getRingEpoch()) > generation) {
                                    LOG.warn(
                                            "event=manager-group-superseded server={} ringEpoch={}",
                                            server.label(),
                                            reply.getRingEpoch());
                                    onSuperseded.run();
                                }
                            },
                            thread);
        }
    }
}
