package io.ringkv.member;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.support.FailureStatus;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What keeps a process from forming, joining or reaching its cluster, for its clients, probes and log. Thread-safe. */
public final class WaitReason {
    /**
     * The detail of a reason that is "true" if no process has answered with a cluster, or has refused this one's
     * certificate.
     */
    public static final String NEW_CLUSTER = "newCluster";

    private static final Logger LOG = LoggerFactory.getLogger(WaitReason.class);

    /** Longer than an election, so that a healthy start logs nothing. Also the shortest interval between two lines. */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final NanoClock clock;
    private volatile @Nullable RingKvException toForm;
    private volatile @Nullable RingKvException toJoin;
    private long quietSinceNanos;
    private String logged = "";

    WaitReason(NanoClock clock) {
        this.clock = clock;
    }

    /** Sets why a node cannot form a cluster, which hides why it finds none to join. The caller logs it. */
    public void toForm(@Nullable RingKvException reason) {
        toForm = reason;
    }

    /** Sets the outcome of an attempt to reach the cluster; null if it has succeeded. Logs a reason that lasts. */
    public synchronized void toJoin(@Nullable RingKvException reason) {
        long now = clock.nanos();
        if (toJoin == null || toForm != null) {
            quietSinceNanos = now;
        }
        toJoin = reason;
        String text = text(reason);
        if (text.equals(logged)) {
            return;
        }
        if (reason == null) {
            LOG.info("event=cluster-reached");
            logged = text;
        } else if (now - quietSinceNanos >= QUIET_NANOS) {
            LOG.warn("event=cluster-waiting reason=\"{}\"", text);
            logged = text;
            quietSinceNanos = now;
        }
    }

    private @Nullable RingKvException current() {
        RingKvException first = toForm;
        return first != null ? first : toJoin;
    }

    /** Adds the reason, if there is one, to the answer of the process about itself. */
    public ProcessIdentity addTo(ProcessIdentity.Builder identity) {
        RingKvException reason = current();
        return (reason == null ? identity : identity.setWaiting(FailureStatus.toMessage(reason))).build();
    }

    boolean isForNewCluster() {
        RingKvException reason = current();
        return reason != null && Boolean.parseBoolean(reason.details().get(NEW_CLUSTER));
    }

    /** The reason; empty if there is none. */
    String text() {
        return text(current());
    }

    private static String text(@Nullable RingKvException reason) {
        return reason == null ? "" : String.valueOf(reason.getMessage());
    }
}
