package io.ringkv.app;

import com.google.common.base.Ascii;
import io.ringkv.common.time.Deadline;
import io.ringkv.common.time.NanoClock;
import io.ringkv.member.StartState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells systemd when the process is ready, and what it waits for. Used by one thread.
 *
 * <p>Java's sockets cannot send a datagram to a Unix socket, so each message runs {@code systemd-notify}, and the unit
 * needs {@code NotifyAccess=all}.
 */
final class ServiceNotifier {
    /**
     * How long a new cluster's missing processes delay the start. The operator may start them only after this one has
     * returned.
     */
    static final long NEW_CLUSTER_WAIT_MILLIS = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(ServiceNotifier.class);

    /** systemd drops a message of more than 4096 bytes. */
    private static final int STATUS_LENGTH_MAX = 1_000;

    private static final int SEND_SECONDS = 10;

    private final Predicate<List<String>> send;
    private final NanoClock clock;
    private Deadline newClusterWait;
    private List<String> sent = List.of();
    private boolean hasStarted;

    /** @param send returns whether systemd has got the assignments */
    ServiceNotifier(Predicate<List<String>> send, NanoClock clock) {
        this.send = send;
        this.clock = clock;
        this.newClusterWait = Deadline.afterMillis(clock, NEW_CLUSTER_WAIT_MILLIS);
    }

    /** Null unless a service manager listens. */
    static @Nullable ServiceNotifier of(Map<String, String> environment) {
        return environment.getOrDefault("NOTIFY_SOCKET", "").isEmpty()
                ? null
                : new ServiceNotifier(ServiceNotifier::run, NanoClock.system());
    }

    /** Sends the state if it has changed, or if the last message has failed. */
    void update(StartState state) {
        if (!state.awaitsNewCluster()) {
            newClusterWait = Deadline.afterMillis(clock, NEW_CLUSTER_WAIT_MILLIS);
        }
        boolean isReady = state.waitsFor().isEmpty();
        hasStarted |= isReady || newClusterWait.isExpired(clock);
        // A line break would begin another assignment.
        String status = "STATUS="
                + (isReady
                        ? "Ready"
                        : Ascii.truncate(state.waitsFor().replaceAll("\\p{Cntrl}", " "), STATUS_LENGTH_MAX, "..."));
        List<String> message = hasStarted ? List.of("READY=1", status) : List.of(status);
        if (!message.equals(sent) && send.test(message)) {
            sent = message;
        }
    }

    private static boolean run(List<String> assignments) {
        List<String> command = new ArrayList<>(List.of("systemd-notify"));
        command.addAll(assignments);
        try {
            Process notify = new ProcessBuilder(command).inheritIO().start();
            if (notify.waitFor(SEND_SECONDS, TimeUnit.SECONDS)) {
                return notify.exitValue() == 0;
            }
            notify.destroyForcibly();
        } catch (IOException e) {
            LOG.error(
                    "event=systemd-not-notified reason=\"{}\" advice=\"Install systemd-notify, or use Type=exec\"",
                    e.getMessage());
            // Another attempt would find no program either.
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return false;
    }
}
