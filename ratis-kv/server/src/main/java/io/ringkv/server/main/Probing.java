package io.ringkv.server.main;

import com.google.protobuf.ByteString;
import io.netty.channel.EventLoop;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.jvm.Warmth;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.server.barrier.PeerConfirmations;
import io.ringkv.server.probe.PeerContactTimes;
import io.ringkv.server.probe.PeerProbes;
import io.ringkv.server.probe.ProbeSettings;
import io.ringkv.support.time.MajorityClock;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;

/** Sets up the probing of other servers. Stateless. */
final class Probing {

    private Probing() {}

    /**
     * Starts probing.
     *
     * @param peers the barrier's peer connections
     * @param loop the barrier's event loop
     * @return the times of the last contact with each peer
     */
    static PeerContactTimes begin(
            ProbeSettings settings,
            ServerId self,
            Supplier<ByteString> cluster,
            ShardMapPublisher maps,
            PeerConfirmations peers,
            EventLoop loop,
            NanoClock clock,
            MajorityClock time) {
        PeerContactTimes contacts = new PeerContactTimes(clock);
        PeerProbes probes =
                new PeerProbes(settings, self, cluster, () -> maps.current().orElse(null), peers, contacts, time, loop);
        probes.start();
        maps.addListener(probes::mapChanged);
        return contacts;
    }

    /** The uptime of each server's JVM by the server's id, as far as the probes tell it. */
    static LongUnaryOperator uptimes(ServerId self, PeerContactTimes contacts) {
        return id -> id == self.value() ? Warmth.ownUptimeMillis() : contacts.uptimeMillis(new ServerId(id));
    }
}
