package io.ringkv.manager.bootstrap;

import io.ringkv.auth.rules.AccessChanges;
import io.ringkv.auth.rules.Lockouts;
import io.ringkv.auth.rules.Policy;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.RingKvException;
import io.ringkv.manager.control.ClusterLog;
import io.ringkv.process.tls.TlsConfig;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.TlsStatus;
import io.ringkv.rpc.User;
import io.ringkv.support.restore.Restore;
import io.ringkv.support.time.Scheduler;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the leading manager add the first users, and enable authentication once all servers require it. Each of those
 * checks rights by itself from its start, so no delay here opens the cluster.
 *
 * <p>Invariants: it changes no user that exists, and nothing once authentication is enabled, so a revoked credential
 * stays revoked. It waits for a restore, which installs the users of its backup only into a cluster that has none.
 *
 * <p>Threading: the work blocks, and runs in a lane of its own.
 */
public final class FirstUsers {
    private static final Logger LOG = LoggerFactory.getLogger(FirstUsers.class);
    private static final long POLL_MILLIS = 250;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final TlsConfig config;
    private final ClusterLog log;
    private final Supplier<RingKvClient> member;
    private String loggedProblem = "";

    public FirstUsers(TlsConfig config, ClusterLog log, Supplier<RingKvClient> member) {
        this.config = config;
        this.log = log;
        this.member = member;
    }

    /** Stops the lane once authentication is enabled. */
    public void start(Scheduler.Lane lane) {
        lane.repeat(
                () -> {
                    try {
                        if (log.state().access().isEnabled()) {
                            lane.stop();
                        } else if (log.leadership().isLeader() && log.state().isPlaced()) {
                            advance(log.state().access());
                        }
                    } catch (RingKvException e) {
                        waitsFor(String.valueOf(e.getMessage()));
                    }
                },
                POLL_MILLIS);
    }

    private void advance(Policy rules) {
        List<String> admins = config.firstAdmins(name -> rules.users()
                .anyMatch(user -> user.getCertificate() && user.getName().endsWith("/" + name)));
        List<String> missing = Stream.concat(admins.stream(), config.auth().firstUsers().stream())
                .distinct()
                .filter(name -> !rules.hasUser(name))
                .toList();
        boolean hasAdmin = !admins.isEmpty() || Lockouts.hasAdmin(rules.users());
        if (!hasAdmin) {
            waitsFor("Others may hold a certificate for the name admin. Set auth.first-admins, or add an admin");
        }
        if (missing.isEmpty() && !(hasAdmin && config.requiresAuthentication())) {
            return;
        }
        ClusterStatus status = member.get().blocking().status(ReadOptions.defaults());
        if (!status.getComplete()
                || (!status.getBackupId().isEmpty() && Restore.isPending(Shards.of(member.get()), TIMEOUT))) {
            return;
        }
        // A restore may have ended since the rules were read.
        if (log.state().access().version() != rules.version()) {
            return;
        }
        for (String name : missing) {
            User.Builder user = User.newBuilder().setCertificate(true);
            if (admins.contains(name)) {
                user.addRoles(AccessChanges.ADMIN);
            }
            change(AccessChange.newBuilder().setName(name).setAddUser(user));
            LOG.info("event=first-user-added user={}", name);
        }
        if (hasAdmin && config.requiresAuthentication() && allRequireIt(status)) {
            change(AccessChange.newBuilder().setSetEnabled(true));
        }
    }

    /** Until then, an operator can take back the last step of a move to TLS. */
    private static boolean allRequireIt(ClusterStatus status) {
        return status.getServersList().stream()
                .filter(server -> server.getServer().getState() != ServerState.SERVER_STATE_REMOVED)
                .allMatch(server -> server.getVitals().getTls().getAudience() == TlsStatus.Audience.USERS);
    }

    private void change(AccessChange.Builder change) {
        ChangeRequest request =
                ChangeRequest.newBuilder().setChangeAccess(change).build();
        Futures.await(member.get().admin().change(request, TIMEOUT));
    }

    private void waitsFor(String problem) {
        if (!problem.equals(loggedProblem)) {
            loggedProblem = problem;
            LOG.info("event=first-users-waiting reason=\"{}\"", problem);
        }
    }
}
