package io.ringkv.manager.membership;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.manager.membership.roster.GroupObservation;
import io.ringkv.manager.membership.roster.ManagerChange;
import io.ringkv.manager.membership.roster.ManagerRoster;
import io.ringkv.manager.membership.roster.MissedHeartbeatTracker;
import io.ringkv.manager.membership.roster.RosterAction;
import io.ringkv.manager.membership.roster.RosterDriver;
import io.ringkv.manager.membership.roster.RosterLimits;
import io.ringkv.manager.membership.roster.RosterPolicy;
import io.ringkv.manager.node.NodePolicy;
import io.ringkv.manager.node.NodeRules;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.command.membership.AdvanceManagerChange;
import io.ringkv.manager.state.command.membership.ForgetStandby;
import io.ringkv.manager.state.command.membership.StartManagerChange;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the leading manager's membership loop for one term: detects unresponsive members, starts the changes that
 * {@link RosterPolicy} calls for, and drives the current change. All of its state is soft and is discarded when the
 * term ends.
 *
 * <p>Confined to the control thread.
 */
final class MembershipController {

    private static final Logger LOG = LoggerFactory.getLogger(MembershipController.class);

    /** Silence that is too short to count against a member: they hear from each other several times a second. */
    private static final long SILENT_MILLIS = 2_000;

    /** The retry delay after Raft or a new member has refused a request. */
    private static final long AGAIN_MILLIS = 1_000;

    private final long term;
    private final ManagerId self;
    private final RosterLimits limits;
    private final MemberGroup group;
    private final BiFunction<ManagerRecord, RosterAction.Prepare, CompletionStage<?>> preparation;
    private final BiFunction<ClusterCommand, Long, CompletionStage<?>> proposer;
    private final Executor thread;
    private final Supplier<Map<ManagerId, Long>> silentMillis;

    private final RosterDriver driver;
    private final RosterPolicy policy;
    private final MissedHeartbeatTracker watch;
    private final Map<ManagerId, Long> heardAt = new TreeMap<>();
    private final Map<ManagerId, String> versions = new TreeMap<>();
    private final Map<ManagerId, Long> notBefore = new TreeMap<>();
    private @Nullable ManagerChange followed;
    private long followedSince;
    private long preparedNumber;
    private boolean isAsking;
    private boolean isPreparing;
    private boolean isProposing;
    private boolean hasForgotten;
    private long askNotBefore;
    /** Who was asked in this term to lead, and does not. */
    private final Set<ManagerId> transferredTo = new TreeSet<>();

    private long transferNotBefore;
    private long nowMillis;
    private String waitsFor = "";
    private String lastFailure = "";

    /**
     * Begins a leadership.
     *
     * @param preparation has a manager make its empty log
     * @param proposer puts a leader's decision of this term into the log
     * @param silentMillis for how long each other member has not answered
     */
    MembershipController(
            long term,
            ManagerId self,
            RosterLimits limits,
            long tickMillis,
            MemberGroup group,
            BiFunction<ManagerRecord, RosterAction.Prepare, CompletionStage<?>> preparation,
            BiFunction<ClusterCommand, Long, CompletionStage<?>> proposer,
            Executor thread,
            Supplier<Map<ManagerId, Long>> silentMillis) {
        this.term = term;
        this.self = self;
        this.limits = limits;
        this.group = group;
        this.preparation = preparation;
        this.proposer = proposer;
        this.thread = thread;
        this.silentMillis = silentMillis;
        this.driver = new RosterDriver(limits);
        this.policy = new RosterPolicy(limits);
        this.watch = new MissedHeartbeatTracker(tickMillis, SILENT_MILLIS);
    }

    long term() {
        return term;
    }

    /** Notes a heartbeat from a standby. */
    void heard(ManagerId standby) {
        heardAt.put(standby, nowMillis);
    }

    /** Records the version in a manager's heartbeat. */
    void reportedVersion(ManagerId manager, String version) {
        versions.put(manager, version);
    }

    /** The version that another manager last reported to this leader; empty if none. */
    String versionOf(ManagerId manager) {
        return versions.getOrDefault(manager, "");
    }

    /** Whether a standby has sent a heartbeat recently. */
    boolean isHeard(ManagerId standby) {
        Long at = heardAt.get(standby);
        return at != null && nowMillis - at < limits.standbySilentMillis();
    }

    /** Drops a silent standby whose node was removed. */
    void forgetRemovedNodes(ClusterState state) {
        for (ManagerRecord standby : state.managers().standbys()) {
            long silence = nowMillis - heardAt.getOrDefault(standby.id(), 0L);
            if (!isProposing
                    && state.managers().change() == null
                    && silence >= Math.max(limits.replaceAfterMillis(), limits.standbySilentMillis())
                    && NodePolicy.isOfRemovedNode(state, standby)) {
                propose(new ForgetStandby(standby.id()));
            }
        }
    }

    /** Members that are to be replaced. */
    List<ManagerRecord> down(ManagerRoster roster) {
        return policy.down(roster, watch);
    }

    /** What the change in progress waits for, as the end of a sentence; empty if that is not known. */
    String waitsFor() {
        return lastFailure.isEmpty() ? waitsFor : waitsFor + (waitsFor.isEmpty() ? "" : "; ") + lastFailure;
    }

    /** Advances time. */
    void tick(long elapsedMillis, ClusterState state) {
        ManagerRoster roster = state.managers();
        nowMillis += Math.max(0, elapsedMillis);
        Map<ManagerId, Long> silent = new TreeMap<>(silentMillis.get());
        silent.keySet().retainAll(roster.memberIds());
        silent.remove(self);
        watch.tick(elapsedMillis, silent);
        follow(roster);
        GroupObservation seen = group.observation();
        if (seen == null || seen.term() != term || forgetsVoters(seen) || isProposing) {
            return;
        }
        if (roster.change() == null) {
            begin(roster, staffing(state, seen), seen);
        } else {
            drive(roster, roster.change(), seen);
        }
    }

    /**
     * Transfers leadership to another member, which the servers that cannot reach this one may be able to reach.
     * Rate-limited.
     */
    void transferLeadership() {
        GroupObservation seen = group.observation();
        if (seen == null || seen.term() != term || followed != null || nowMillis < transferNotBefore) {
            return;
        }
        List<ManagerId> others = seen.voters().stream()
                .filter(voter -> !voter.equals(self) && seen.isHealthy(voter, limits))
                .toList();
        if (transferredTo.containsAll(others)) {
            transferredTo.clear();
        }
        // Try the members in turn, or two unreachable ones would pass leadership back and forth indefinitely. A member
        // that did not take over is tried last.
        others.stream()
                .filter(voter -> !transferredTo.contains(voter))
                .min(Comparator.comparing((ManagerId voter) -> voter.compareTo(self) < 0)
                        .thenComparing(Comparator.naturalOrder()))
                .ifPresent(other -> {
                    transferNotBefore = nowMillis + limits.replaceAfterMillis();
                    transferredTo.add(other);
                    LOG.warn("event=manager-steps-down reason=\"servers cannot reach it\" to={}", other);
                    CompletionStage<Void> unused = group.transferLeadership(other);
                });
    }

    /** Steps down if Ratis has stopped replicating to a voter in two consecutive checks. */
    private boolean forgetsVoters(GroupObservation seen) {
        boolean forgetsNow = seen.leadsReady() && !seen.sendsToAll();
        boolean isCertain = forgetsNow && hasForgotten;
        hasForgotten = forgetsNow && !isCertain;
        if (isCertain) {
            LOG.warn(
                    "event=manager-follower-untracked voters={} followers={}",
                    seen.voters(),
                    seen.others().keySet());
            CompletionStage<Void> unused = group.stepDown();
        }
        return isCertain;
    }

    /** Restarts the timers whenever a new change begins or the current one enters another phase. */
    private void follow(ManagerRoster roster) {
        ManagerChange change = roster.change();
        ManagerChange before = followed;
        if (before != null
                && change == null
                && before.addition()
                && roster.member(before.manager().id()) == null) {
            notBefore.put(before.manager().id(), nowMillis + limits.replaceAfterMillis());
        }
        boolean isSame = change != null
                && before != null
                && change.number() == before.number()
                && change.undoing() == before.undoing();
        if (!isSame) {
            followed = change;
            followedSince = nowMillis;
            askNotBefore = nowMillis;
            waitsFor = "";
            lastFailure = "";
        }
    }

    /** Who has to leave the group because of its node, and how many members are wanted. */
    RosterPolicy.Staffing staffing(ClusterState state, GroupObservation seen) {
        return new NodeRules(state, member -> seen.isHealthy(member, limits)).staffing();
    }

    private void begin(ManagerRoster roster, RosterPolicy.Staffing staffing, GroupObservation seen) {
        RosterPolicy.ProposedChange proposed = policy.next(
                roster,
                staffing,
                seen,
                watch,
                standby -> isHeard(standby) && notBefore.getOrDefault(standby, 0L) <= nowMillis);
        if (proposed != null) {
            propose(new StartManagerChange(proposed.manager().id(), proposed.addition(), false, proposed.reason()));
        }
    }

    private void drive(ManagerRoster roster, ManagerChange change, GroupObservation seen) {
        RosterDriver.Soft soft =
                new RosterDriver.Soft(nowMillis - followedSince, preparedNumber == change.number(), isAsking);
        switch (driver.next(roster, seen, soft)) {
            case RosterAction.Wait wait -> waitsFor = wait.why();
            case RosterAction.Tell tell ->
                propose(new AdvanceManagerChange(change.number(), tell.phase(), withFailure(tell)));
            case RosterAction.EndStaging() -> {
                LOG.info("event=manager-staging-ended change={}", change.number());
                ask(group.stepDown(), change);
            }
            case RosterAction.Request request -> {
                if (nowMillis >= askNotBefore) {
                    carryOut(roster, change, request);
                }
            }
        }
    }

    private String withFailure(RosterAction.Tell tell) {
        return tell.cause().isEmpty() || lastFailure.isEmpty() || tell.cause().contains(lastFailure)
                ? tell.cause()
                : tell.cause() + "; " + lastFailure;
    }

    private void carryOut(ManagerRoster roster, ManagerChange change, RosterAction.Request act) {
        switch (act) {
            case RosterAction.Prepare prepare -> prepare(change, prepare);
            case RosterAction.Add add -> {
                LOG.info(
                        "event=manager-joins change={} manager={}",
                        change.number(),
                        add.manager().label());
                ask(group.addVoter(add.manager(), roster.memberIds()), change);
            }
            case RosterAction.Remove remove -> {
                LOG.info(
                        "event=manager-leaves change={} manager={}",
                        change.number(),
                        change.manager().label());
                ask(group.removeVoter(remove.manager(), roster.memberIds()), change);
            }
            case RosterAction.Transfer transfer -> {
                LOG.info("event=manager-hands-over change={} to={}", change.number(), transfer.to());
                ask(group.transferLeadership(transfer.to()), change);
            }
        }
    }

    private void prepare(ManagerChange change, RosterAction.Prepare act) {
        if (isPreparing) {
            return;
        }
        isPreparing = true;
        waitsFor = "manager " + act.manager().label() + " to create its log";
        var unused = preparation
                .apply(act.manager(), act)
                .whenComplete((reply, failure) -> thread.execute(() -> {
                    isPreparing = false;
                    if (failure == null) {
                        preparedNumber = act.number();
                        lastFailure = "";
                    } else {
                        failed(change, failure);
                    }
                }));
    }

    private void ask(CompletionStage<Void> request, ManagerChange change) {
        isAsking = true;
        waitsFor = "Raft";
        var unused = request.whenComplete((done, failure) -> thread.execute(() -> {
            isAsking = false;
            if (failure == null) {
                lastFailure = "";
            } else {
                failed(change, failure);
            }
        }));
    }

    private void failed(ManagerChange change, Throwable failure) {
        Throwable cause = failure.getCause() == null ? failure : failure.getCause();
        lastFailure = String.valueOf(cause.getMessage());
        askNotBefore = nowMillis + AGAIN_MILLIS;
        LOG.info("event=manager-change-blocked change={} reason=\"{}\"", change.number(), lastFailure);
    }

    private void propose(ClusterCommand command) {
        isProposing = true;
        var unused = proposer.apply(command, command.isLeadersDecision() ? term : 0)
                .whenComplete((applied, failure) -> thread.execute(() -> {
                    isProposing = false;
                    if (failure != null) {
                        LOG.info("event=manager-change-not-logged reason=\"{}\"", failure.getMessage());
                    }
                }));
    }
}
