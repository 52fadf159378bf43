package io.ringkv.member.migration;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.migration.Migration;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.process.tls.ProcessTls;
import io.ringkv.process.tls.TlsConfig;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.GetShardMapReply;
import io.ringkv.rpc.GetShardMapRequest;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.time.Scheduler;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Stops a mistaken rolling upgrade. Beside an older release that serves below {@link Migration#LEVEL}, this process
 * would refuse the requests of every shard that it leads, and could not migrate the cluster.
 */
public final class OlderClusterCheck {
    /** The pause between two checks of a running process, and how long a peer has to answer. */
    private static final long WAIT_MILLIS = 3_000;

    /**
     * The same before a process opens old data, which cannot be undone. A cold JVM may need seconds for its first call,
     * whereas an absent peer fails at once or with the connect timeout.
     */
    private static final long OLD_DATA_WAIT_MILLIS = 30_000;

    /** A few answers are enough, and a large cluster must not delay the start. */
    private static final int PEERS_MAX = 32;

    /** The active level in a peer's shard map, and whether its release migrates. */
    record Answer(String address, int level, boolean migrates) {
        boolean servesLowLevel() {
            return !migrates && Migration.isPending(level);
        }

        boolean showsMigratedCluster() {
            return !Migration.isPending(level);
        }
    }

    private OlderClusterCheck() {}

    /**
     * Asks the peers of a process that has old data or none. Call it before anything is written.
     *
     * @param format of the data directory; 0 if it is empty
     * @param cluster null if the process has not joined one
     * @param peers client addresses
     * @throws RingKvException {@code SAFETY_REFUSED} if one of them serves below the level
     */
    public static void beforeStart(int format, @Nullable ClusterId cluster, List<String> peers, TlsConfig tls) {
        if (!Migration.isPending(format) || peers.isEmpty()) {
            return;
        }
        try (EventLoops loops = EventLoops.start(1, "migration-check")) {
            long waitMillis = format == 0 ? WAIT_MILLIS : OLD_DATA_WAIT_MILLIS;
            Answer older =
                    findOlder(ask(peers, cluster, ProcessTls.forCommand(tls).outgoing(loops), waitMillis), 1);
            if (older != null) {
                throw refusal(older).reason("This process has changed nothing").build();
            }
        }
    }

    /**
     * Covers a process that reached no peer at its start. It fails only if a majority of the managers serves below the
     * level, because a single member that returns with its old release must not stop a migration.
     */
    public static void whileRunning(
            Scheduler.Lane lane, ShardMapPublisher maps, EventLoops loops, Consumer<RingKvException> fail) {
        lane.repeat(
                () -> maps.current().filter(map -> !map.shards().isEmpty()).ifPresent(map -> {
                    if (!Migration.isPending(map)) {
                        lane.stop();
                        return;
                    }
                    List<String> managers = map.managers().stream()
                            .map(ManagerRecord::clientAddress)
                            .toList();
                    Answer older = findOlder(ask(managers, map.cluster(), loops, WAIT_MILLIS), managers.size() / 2 + 1);
                    if (older != null) {
                        fail.accept(refusal(older).build());
                    }
                }),
                WAIT_MILLIS);
    }

    /**
     * One of the peers that serve below the level; null if there are fewer than {@code needed}, or if their maps are
     * merely out of date. Pure.
     */
    static @Nullable Answer findOlder(List<Answer> answers, int needed) {
        List<Answer> older = answers.stream().filter(Answer::servesLowLevel).toList();
        return older.size() < needed || answers.stream().anyMatch(Answer::showsMigratedCluster)
                ? null
                : older.getFirst();
    }

    private static RingKvException.Builder refusal(Answer older) {
        return Migration.servedByOlderRelease(
                ErrorCode.SAFETY_REFUSED, "The member at " + older.address(), older.level());
    }

    private static List<Answer> ask(
            List<String> peers, @Nullable ClusterId cluster, EventLoops loops, long waitMillis) {
        GetShardMapRequest.Builder builder = GetShardMapRequest.newBuilder();
        if (cluster != null) {
            builder.setClusterId(IdMessages.toBytes(cluster));
        }
        GetShardMapRequest request = builder.build();
        return peers.stream()
                .distinct()
                .limit(PEERS_MAX)
                .gather(Gatherers.mapConcurrent(PEERS_MAX, peer -> ask(peer, request, loops, waitMillis)))
                .flatMap(Optional::stream)
                .toList();
    }

    private static Optional<Answer> ask(String peer, GetShardMapRequest request, EventLoops loops, long waitMillis) {
        ManagedChannel channel = Channels.open(HostPort.parse(peer), loops, loops.group());
        try {
            GetShardMapReply reply = ClusterGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(waitMillis, TimeUnit.MILLISECONDS)
                    .getShardMap(request);
            ShardMap map = ShardMapMessages.fromMessage(reply.getShardMap());
            return map.shards().isEmpty()
                    ? Optional.empty()
                    : Optional.of(new Answer(peer, map.activeLevel(), reply.getMigrates()));
        } catch (StatusRuntimeException downOrOfAnotherCluster) {
            return Optional.empty();
        } finally {
            channel.shutdownNow();
        }
    }
}
