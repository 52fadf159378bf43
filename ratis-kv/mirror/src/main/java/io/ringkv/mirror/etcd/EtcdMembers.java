package io.ringkv.mirror.etcd;

import com.ibm.etcd.api.AlarmMember;
import com.ibm.etcd.api.AuthenticateRequest;
import com.ibm.etcd.api.MaintenanceGrpc;
import com.ibm.etcd.api.StatusRequest;
import com.ibm.etcd.api.StatusResponse;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.mirror.plan.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the member of etcd that a source uses. The methods block.
 *
 * <p>Invariant: it turns to another connection only after a call has failed with {@code UNAVAILABLE}, and never to
 * another cluster id. Unrelated etcds with the same peer URLs have one id, so after such a failure only the keys can
 * prove that this is still the same etcd.
 */
final class EtcdMembers {
    /** A member that is cut off must not hold up the check of the others for a whole timeout. */
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);

    private final String address;
    private final List<? extends Channel> channels;
    private final AuthenticateRequest user;
    private final Duration timeout;
    private final AtomicLong clusterId = new AtomicLong();

    /** Whether the id is only the preferred one, with which no address has answered yet. */
    private boolean isIdPreferred;

    private int nextMember;
    private @Nullable MemberConnection current;
    private @Nullable MemberConnection pinned;

    EtcdMembers(String address, List<? extends Channel> channels, AuthenticateRequest user, Duration timeout) {
        this.address = address;
        this.channels = List.copyOf(channels);
        this.user = user;
        this.timeout = timeout;
    }

    /** The first connection goes to another cluster only if no address answers for this one. */
    synchronized void prefer(long id) {
        clusterId.set(id);
        isIdPreferred = id != 0;
    }

    /** Runs an action that builds on no earlier one. Any thread may call it. */
    <T> T withAny(Function<MemberConnection, T> action) {
        MemberConnection connection = current();
        try {
            return action.apply(connection);
        } catch (StatusRuntimeException e) {
            throw failed(connection, e);
        }
    }

    /**
     * Runs an action on the connection of the previous one, so it fails also if only {@link #withAny} has noticed the
     * loss. One thread at a time may call it.
     */
    <T> T withPinned(Function<MemberConnection, T> action) {
        MemberConnection connection = pinned == null ? current() : pinned;
        pinned = connection;
        try {
            if (connection.isLost()) {
                throw Status.UNAVAILABLE
                        .withDescription("the connection was lost")
                        .asRuntimeException();
            }
            return action.apply(connection);
        } catch (StatusRuntimeException e) {
            if (MemberConnection.isDown(e)) {
                unpin();
            }
            throw failed(connection, e);
        }
    }

    /** The next action does not build on the earlier ones. */
    void unpin() {
        pinned = null;
    }

    private RingKvException failed(MemberConnection connection, StatusRuntimeException failure) {
        if (MemberConnection.isDown(failure)) {
            connection.lose();
        }
        return unreadable(describe(failure)).build();
    }

    /** Skips each member that is down, is a learner, or belongs to another cluster. */
    private synchronized MemberConnection current() {
        if (current != null && !current.isLost()) {
            return current;
        }
        Set<String> refusals = new LinkedHashSet<>();
        boolean areAllForeign = true;
        boolean areAllDown = true;
        boolean isAnyForeign = false;
        for (int tries = 0; tries < channels.size(); tries++) {
            MemberConnection connection = new MemberConnection(channels.get(nextMember), user, timeout, clusterId);
            nextMember = (nextMember + 1) % channels.size();
            try {
                connection.signIn();
                connection.header();
                current = connection;
                isIdPreferred = false;
                return connection;
            } catch (StatusRuntimeException e) {
                refusals.add(describe(e));
                areAllDown &= MemberConnection.isDown(e) && !connection.isForeign();
                areAllForeign &= connection.isForeign();
                isAnyForeign |= connection.isForeign();
            }
        }
        if (isIdPreferred && isAnyForeign) {
            prefer(0);
            return current();
        }
        if (areAllForeign) {
            throw RingKvException.builder(ErrorCode.WRONG_CLUSTER)
                    .sentence("etcd at " + address + " is no longer the cluster with the id "
                            + Long.toHexString(clusterId.get()) + ", with which this command began")
                    .advice("Check the addresses. If etcd was rebuilt or restored, run the command again")
                    .build();
        }
        RingKvException.Builder failure = unreadable(String.join("; ", refusals));
        throw (areAllDown ? failure.detail(Verdict.IS_DOWN, true) : failure).build();
    }

    /**
     * Fails if an address answers with the same cluster id for other data. Within one cluster, linearizable reads never
     * see the revision fall. It leaves the failure of any call to the command's own calls.
     */
    void requireOneEtcd() {
        MemberConnection first = null;
        for (Channel channel : channels.size() > 1 ? channels : List.<Channel>of()) {
            MemberConnection connection = new MemberConnection(channel, user, PROBE_TIMEOUT, clusterId);
            try {
                connection.signIn();
                connection.header();
                if (first == null) {
                    first = connection;
                } else if (!agree(first, connection)) {
                    throw RingKvException.builder(ErrorCode.WRONG_CLUSTER)
                            .sentence("Two different etcds with one cluster id answer at " + address
                                    + ", so nothing was changed")
                            .advice("Name only the members of the source with --from-etcd")
                            .build();
                }
            } catch (StatusRuntimeException e) {
                throwIfInterrupted(e);
            }
        }
    }

    private static boolean agree(MemberConnection first, MemberConnection other) {
        long before = first.header().getRevision();
        Set<AlarmMember> alarmsBefore = Set.copyOf(first.alarms());
        Set<AlarmMember> alarms = Set.copyOf(other.alarms());
        long revision = other.header().getRevision();
        return before <= revision
                && revision <= first.header().getRevision()
                && (alarms.equals(alarmsBefore) || alarms.equals(Set.copyOf(first.alarms())));
    }

    /** Asks every address, and leaves out those that do not answer for this cluster. */
    List<StatusResponse> statuses() {
        List<StatusResponse> statuses = new ArrayList<>();
        for (Channel channel : channels) {
            MemberConnection connection = new MemberConnection(channel, user, timeout, clusterId);
            try {
                connection.signIn();
                statuses.add(connection.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance()));
            } catch (StatusRuntimeException e) {
                throwIfInterrupted(e);
            }
        }
        return statuses;
    }

    private static void throwIfInterrupted(StatusRuntimeException failure) {
        if (failure.getCause() instanceof InterruptedException interruption) {
            throw Futures.interrupted(interruption);
        }
    }

    private static String describe(StatusRuntimeException failure) {
        throwIfInterrupted(failure);
        Throwable cause = failure.getCause();
        return failure.getMessage() + (cause == null ? "" : " (" + cause.getMessage() + ")");
    }

    private RingKvException.Builder unreadable(String reason) {
        return RingKvException.builder(ErrorCode.UNAVAILABLE)
                .sentence("Cannot read etcd at " + address + ": " + reason)
                .advice("Check --from-etcd and the --etcd-... options");
    }
}
