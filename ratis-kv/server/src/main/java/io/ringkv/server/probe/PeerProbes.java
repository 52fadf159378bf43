package io.ringkv.server.probe;

import com.google.protobuf.ByteString;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.jvm.Warmth;
import io.ringkv.server.barrier.PeerConfirmations;
import io.ringkv.server.proto.ConfirmTermsReply;
import io.ringkv.server.proto.ConfirmTermsRequest;
import io.ringkv.support.time.MajorityClock;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically probes a few other servers. A probe is a read barrier request without groups, sent on the barrier's
 * connections and event loop. At most one probe per server is in flight.
 */
public final class PeerProbes {

    private static final Logger LOG = LoggerFactory.getLogger(PeerProbes.class);

    private final ProbeSettings settings;
    private final ServerId self;
    private final Supplier<ByteString> cluster;
    private final Supplier<@Nullable ShardMap> map;
    private final PeerConfirmations peers;
    private final PeerContactTimes contacts;
    private final MajorityClock time;
    private final EventLoop loop;

    // On the loop only.
    private final Set<ServerId> asking = new TreeSet<>();
    private long knownEpoch = -1;
    private List<ServerId> targets = List.of();

    /**
     * Probes that do nothing until {@link #start}.
     *
     * @param cluster id of the cluster as bytes; empty before the server has joined one
     * @param map the newest, null before there is one
     * @param peers used on the loop only
     * @param time gets the time of day of each server that answers
     * @param loop the barrier's
     */
    public PeerProbes(
            ProbeSettings settings,
            ServerId self,
            Supplier<ByteString> cluster,
            Supplier<@Nullable ShardMap> map,
            PeerConfirmations peers,
            PeerContactTimes contacts,
            MajorityClock time,
            EventLoop loop) {
        this.time = time;
        this.settings = settings;
        this.self = self;
        this.cluster = cluster;
        this.map = map;
        this.peers = peers;
        this.contacts = contacts;
        this.loop = loop;
    }

    /** Begins to ask; ends with the loop. */
    public void start() {
        if (settings.targets() > 0) {
            ScheduledFuture<?> unused = loop.scheduleWithFixedDelay(
                    Threads.guarded(this::ask, LOG, "event=probing-failed"),
                    settings.periodMillis(),
                    settings.periodMillis(),
                    TimeUnit.MILLISECONDS);
        } else {
            time.setPeers(Set.of(), false);
        }
    }

    /**
     * Lets new peers vote on the time at once, so that this server's clock does not decide alone until the next period.
     * Any thread may call it.
     */
    public void mapChanged() {
        Runnable update = () -> {
            updateTargets();
            if (time.agreedMillis().isEmpty()) {
                ask();
            }
        };
        if (settings.targets() > 0 && !loop.isShuttingDown()) {
            loop.execute(Threads.guarded(update, LOG, "event=probing-failed"));
        }
    }

    private void updateTargets() {
        ShardMap newest = map.get();
        if (newest != null && newest.ringEpoch() != knownEpoch) {
            knownEpoch = newest.ringEpoch();
            targets = Stream.concat(
                            ProbeTargets.of(newest, self, settings.targets()).stream(),
                            ProbeTargets.sharingAShard(newest, self))
                    .distinct()
                    .toList();
            contacts.probe(new TreeSet<>(targets));
            // A replica may start before the map that places it arrives.
            time.setPeers(
                    Set.copyOf(targets), newest.shards().isEmpty() || ProbeTargets.sharesWithALiveServer(newest, self));
        }
    }

    private void ask() {
        updateTargets();
        for (ServerId target : targets) {
            if (asking.add(target)) {
                ask(target);
            }
        }
    }

    /**
     * Probes one server. An exception, such as from an invalid address, must not escape: it would cancel the periodic
     * task.
     */
    private void ask(ServerId target) {
        try {
            peers.ask(target, question(target), settings.timeoutMillis(), new Answer(target));
        } catch (RuntimeException | Error e) {
            asking.remove(target);
            time.failed(target);
            LOG.warn("event=probe-failed server={}", target, e);
        }
    }

    private ConfirmTermsRequest question(ServerId target) {
        return ConfirmTermsRequest.newBuilder()
                .setClusterId(cluster.get())
                .setIntendedServerId(target.value())
                .setAskingServerId(self.value())
                .build();
    }

    /** Of one server. */
    private final class Answer implements PeerConfirmations.Listener {

        private final ServerId target;
        private final long sentNanos = contacts.nowNanos();

        Answer(ServerId target) {
            this.target = target;
        }

        @Override
        public void answered(ConfirmTermsReply reply) {
            asking.remove(target);
            // Another server may have taken over the address.
            if (reply.getServerId() == target.value()) {
                contacts.answered(
                        target,
                        sentNanos,
                        reply.hasJvmUptimeMillis() ? reply.getJvmUptimeMillis() : Warmth.UNKNOWN_MILLIS);
                time.answered(target, reply.getWallMillis(), sentNanos);
            } else {
                time.failed(target);
            }
        }

        @Override
        public void failed() {
            asking.remove(target);
            contacts.failed(target);
            time.failed(target);
        }
    }
}
