package io.ringkv.server.main;

import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.gateway.HeldPorts;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.server.replica.host.RatisReplicaHost;
import io.ringkv.support.time.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps traffic from a server that has just started. The server catches up and warms up its request paths, and only
 * then opens its held ports and reports ready. It stays ready if it falls behind later, because load would make all
 * servers unready together.
 *
 * <p>If it makes no progress, the ports open after a timeout, so that a cluster without a majority can be inspected.
 */
final class StartupGate {
    private static final Logger LOG = LoggerFactory.getLogger(StartupGate.class);
    private static final long CHECK_MILLIS = 20;

    private final RatisReplicaHost host;
    private final ShardMapPublisher maps;
    private final HeldPorts ports;
    private final StartDeadline deadline;
    private @Nullable CompletableFuture<?> warmUp;
    private volatile boolean holdsPorts;
    private volatile boolean isOpen;

    StartupGate(RatisReplicaHost host, ShardMapPublisher maps, HeldPorts ports, NanoClock clock, long timeoutMillis) {
        this.host = host;
        this.maps = maps;
        this.ports = ports;
        this.deadline = new StartDeadline(clock, timeoutMillis);
        this.holdsPorts = !ports.isEmpty();
    }

    /** With a timeout of 0, the ports are open when this returns. */
    void start(Scheduler.Lane lane, Consumer<RingKvException> fail) {
        check();
        lane.repeat(
                () -> {
                    try {
                        check();
                    } catch (RingKvException portInUse) {
                        fail.accept(portInUse);
                    }
                    if (isOpen) {
                        lane.stop();
                    }
                },
                CHECK_MILLIS);
    }

    private void check() {
        boolean isLate = deadline.isExpired(host.node().appliedWhileCatchingUp());
        if (warmUp == null && !isLate && knowsAllLeaders()) {

            host.node().warmUp();
            // In a future, so that a warm-up that throws does not keep the ports closed.
            warmUp = CompletableFuture.completedFuture(ports)
                    .thenCompose(HeldPorts::warmUp)
                    .whenComplete((done, failure) -> {
                        if (failure != null && !(Futures.cause(failure) instanceof RingKvException)) {
                            LOG.warn("event=warm-up-failed", failure);
                        }
                    });
        }
        if (isLate || (warmUp != null && warmUp.isDone() && !host.node().isCatchingUp())) {
            ports.open();
            holdsPorts = false;
            isOpen = isOpen || !host.node().isCatchingUp();
        }
    }

    private boolean knowsAllLeaders() {
        return ServerHealth.isPlaced(maps) && host.replicas().stream().allMatch(ServerHealth::knowsItsLeader);
    }

    /** A server without such ports may take as long to catch up, and has no more time to lead. */
    boolean isStarting() {
        return holdsPorts || (!isOpen && host.node().isCatchingUp());
    }

    boolean isOpen() {
        return isOpen;
    }
}
