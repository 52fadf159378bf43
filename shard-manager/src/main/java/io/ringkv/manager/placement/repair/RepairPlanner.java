package io.ringkv.manager.placement.repair;

import io.ringkv.common.id.ServerId;
import io.ringkv.manager.operation.LeaderHandicap;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.placement.Constraints;
import io.ringkv.manager.placement.Layout;
import io.ringkv.manager.placement.Moves;
import io.ringkv.manager.placement.PlacementRule;
import io.ringkv.manager.placement.ServerEligibility;
import io.ringkv.manager.placement.ServerView;
import io.ringkv.manager.placement.ShardChange;
import io.ringkv.manager.placement.ShardOperation;
import io.ringkv.manager.placement.Successors;
import java.util.Arrays;
import java.util.Comparator;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses a repair for each violation in turn, and applies it to the layout.
 *
 * <p>Used once, by one thread.
 */
final class RepairPlanner {

    private final Layout layout;
    private final Constraints constraints;
    private final Targets targets;
    private final int wanted;

    /** @param targets the preferred servers; if it names none that is possible now, the planner chooses the best */
    RepairPlanner(Layout layout, Constraints constraints, Targets targets) {
        this.layout = layout;
        this.constraints = constraints;
        this.targets = targets;
        this.wanted = layout.view().replicationFactor();
    }

    /** Says what is wrong and, if something can be done now, does it on the layout. */
    Finding treat(PlacementViolation violation) {
        return switch (violation.kind()) {
            case UNDER_MAJORITY -> underMajority(violation);
            case DEAD_REPLICA -> deadReplica(violation);
            case TOO_FEW_REPLICAS -> tooFew(violation);
            case LEADER_TO_GO -> leaderToGo(violation);
            case DRAINING_REPLICA -> drainingReplica(violation);
            case CROWDED_ZONE -> crowdedZone(violation);
            case TOO_MANY_REPLICAS -> tooMany(violation);
            case DISK_FULL -> diskFull(violation);
        };
    }

    /** Of the planned targets, the one that has the fewest replicas so far. */
    private int target(int shard, int source) {
        int best = Layout.NONE;
        for (int planned : targets.coming(shard)) {
            boolean isBetter = best == Layout.NONE || layout.replicas(planned) < layout.replicas(best);
            if (isBetter && constraints.obstacle(shard, source, planned) == null) {
                best = planned;
            }
        }
        return best == Layout.NONE ? TargetChoice.choose(layout, constraints, shard, source) : best;
    }

    /**
     * The target for a missing replica. Respects zones if possible; otherwise the replica moves later, when there is
     * room. As a last resort it picks a server to which copies have failed, since the next one may succeed.
     */
    private int targetOfRepair(int shard, int source) {
        int target = target(shard, source);
        if (target == Layout.NONE) {
            target = TargetChoice.choose(layout, constraints.withoutZones(), shard, source);
        }
        return target == Layout.NONE ? avoidedTarget(shard, source) : target;
    }

    private int avoidedTarget(int shard, int source) {
        Constraints loose = constraints.withoutZones().withAvoided();
        return IntStream.range(0, layout.servers())
                .filter(server -> loose.obstacle(shard, source, server) == null)
                .boxed()
                .min(Comparator.comparingInt(layout::replicas))
                .orElse(Layout.NONE);
    }

    private Finding underMajority(PlacementViolation violation) {
        int[] voters = votersNow(violation.shard());
        return untreated(
                violation,
                name(violation) + " has lost its majority: " + alive(violation.shard(), voters) + " of " + voters.length
                        + " replicas are healthy. It cannot be changed until enough of these servers return: "
                        + labelsOfSilent(violation.shard(), voters) + ".");
    }

    private Finding deadReplica(PlacementViolation violation) {
        int shard = violation.shard();
        int dead = violation.server();
        String problem = name(violation) + " has a replica on " + layout.label(dead)
                + (layout.hasFailed(shard, dead)
                        ? " that has failed."
                        : ", which is " + layout.server(dead).state() + ".");
        if (layout.isBusy(shard)) {
            return waiting(violation, problem);
        }
        int voters = layout.voters(shard).length;
        if (voters > wanted) {
            return remove(violation, dead, PlacementRule.REPLACE_DEAD, problem, voterGain(shard, -1));
        }
        int target = targetOfRepair(shard, dead);
        if (target == Layout.NONE) {
            return noTarget(violation, problem, dead);
        }
        int alive = alive(shard, layout.voters(shard));
        return change(
                violation,
                new ShardOperation(OperationKind.REPLACE_REPLICA, id(dead), id(target)),
                PlacementRule.REPLACE_DEAD,
                problem + " It will be replaced by a new replica on " + layout.label(target) + ".",
                "live replicas " + alive + " to " + (alive + 1));
    }

    private Finding tooFew(PlacementViolation violation) {
        int shard = violation.shard();
        String problem =
                name(violation) + " has " + layout.voters(shard).length + " of " + wanted + " wanted replicas.";
        if (layout.isBusy(shard)) {
            return waiting(violation, problem);
        }
        int target = targetOfRepair(shard, Layout.NONE);
        if (target == Layout.NONE) {
            return noTarget(violation, problem, Layout.NONE);
        }
        return change(
                violation,
                new ShardOperation(OperationKind.ADD_REPLICA, null, id(target)),
                PlacementRule.ADD_MISSING,
                problem + " A replica will be added on " + layout.label(target) + ".",
                voterGain(shard, 1));
    }

    private Finding leaderToGo(PlacementViolation violation) {
        int shard = violation.shard();
        int leader = violation.server();
        String problem =
                name(violation) + " is led by " + layout.label(leader) + ", which is " + problemOf(shard, leader) + ".";
        if (layout.isBusy(shard)) {
            return waiting(violation, problem);
        }
        int successor = Successors.choose(layout, shard, leader);
        if (successor == Layout.NONE) {
            return untreated(violation, problem + " No other voter can take over leadership now.");
        }
        String gain =
                "leaders on " + layout.label(leader) + " " + layout.led(leader) + " to " + (layout.led(leader) - 1);
        layout.transfer(shard, successor);
        return treated(
                violation,
                new ShardOperation(OperationKind.TRANSFER_LEADER, null, id(successor)),
                PlacementRule.LEAD_ELSEWHERE,
                problem + " Leadership will be transferred to " + layout.label(successor) + ".",
                gain);
    }

    private String problemOf(int shard, int leader) {
        if (layout.server(leader).isInMaintenance()) {
            return "in maintenance";
        }
        if (layout.eligibility(leader) == ServerEligibility.LEAVING) {
            return "being drained";
        }
        return Successors.disadvantage(layout, shard, leader)
                .filter(handicap -> !layout.server(leader).isReadOnly())
                .map(LeaderHandicap::text)
                .orElse("read-only because its disk is full");
    }

    private Finding drainingReplica(PlacementViolation violation) {
        int shard = violation.shard();
        int leaving = violation.server();
        String problem = name(violation) + " has a replica on " + layout.label(leaving) + ", which is being drained.";
        if (!layout.isMovable(shard)) {
            return waiting(violation, problem);
        }
        String gain = "replicas on " + layout.label(leaving) + " " + layout.replicas(leaving) + " to "
                + (layout.replicas(leaving) - 1);
        if (layout.voters(shard).length > wanted) {
            int unfit = unfit(shard);
            return unfit == Layout.NONE || unfit == leaving
                    ? remove(violation, leaving, PlacementRule.EMPTY_SERVER, problem, gain)
                    : remove(violation, unfit, PlacementRule.REMOVE_SURPLUS, problem, voterGain(shard, -1));
        }
        int target = target(shard, leaving);
        if (target == Layout.NONE) {
            return noTarget(violation, problem, leaving);
        }
        return move(violation, leaving, target, PlacementRule.EMPTY_SERVER, problem, gain);
    }

    private Finding crowdedZone(PlacementViolation violation) {
        int shard = violation.shard();
        int[] crowding = crowding(shard);
        if (crowding.length == 0) {
            // All of them are in maintenance or silent; they are looked at again when they are back.
            return untreated(
                    violation,
                    name(violation) + " has more replicas in one zone than necessary, on servers that are temporarily"
                            + " unavailable for moves.");
        }
        int zone = layout.zoneOf(crowding[0]);
        int inZone = layout.stayingInZone(shard, zone, Layout.NONE);
        String where = zoneName(zone);
        String problem = name(violation) + " has " + inZone + " replicas in " + where + " (allowed: "
                + layout.zoneLimit(zone) + ").";
        if (!layout.isMovable(shard)) {
            return waiting(violation, problem);
        }
        String gain = "replicas in " + where + " " + inZone + " to " + (inZone - 1);
        for (int source : crowding) {
            int target = target(shard, source);
            if (target != Layout.NONE) {
                return move(violation, source, target, PlacementRule.SPREAD_ZONES, problem, gain);
            }
        }
        return noTarget(violation, problem, crowding[0]);
    }

    private Finding tooMany(PlacementViolation violation) {
        int shard = violation.shard();
        String problem =
                name(violation) + " has " + layout.voters(shard).length + " replicas (wanted: " + wanted + ").";
        if (!layout.isMovable(shard)) {
            return waiting(violation, problem);
        }
        int unfit = unfit(shard);
        int[] candidates = unfit == Layout.NONE ? spareable(shard) : new int[] {unfit};
        if (candidates.length == 0) {
            return untreated(violation, problem + " All its servers are temporarily unavailable for changes.");
        }
        return remove(violation, candidates[0], PlacementRule.REMOVE_SURPLUS, problem, voterGain(shard, -1));
    }

    /**
     * The first replica that does not serve as it should, such as a copy that has just failed: a sound one must not go
     * before it.
     */
    private int unfit(int shard) {
        return Arrays.stream(layout.voters(shard))
                .filter(voter -> voter != layout.leader(shard)
                        && layout.shard(shard).faults().unfitToLead().contains(id(voter)))
                .findFirst()
                .orElse(Layout.NONE);
    }

    private Finding diskFull(PlacementViolation violation) {
        ServerView server = layout.server(violation.server());
        return untreated(
                violation,
                "Server " + server.label() + " has " + server.diskFreeBytes() + " of " + server.diskTotalBytes()
                        + " bytes free (wanted: " + constraints.reserveBytes(server)
                        + "). It receives no new replicas.");
    }

    private Finding move(
            PlacementViolation violation, int source, int target, PlacementRule rule, String problem, String gain) {
        return change(
                violation,
                new ShardOperation(OperationKind.MOVE_REPLICA, id(source), id(target)),
                rule,
                problem + " The replica on " + layout.label(source) + " will move to " + layout.label(target) + ".",
                gain);
    }

    private Finding remove(PlacementViolation violation, int source, PlacementRule rule, String problem, String gain) {
        return change(
                violation,
                new ShardOperation(OperationKind.REMOVE_REPLICA, id(source), null),
                rule,
                problem + " The replica on " + layout.label(source) + " will be removed.",
                gain);
    }

    private Finding change(
            PlacementViolation violation, ShardOperation operation, PlacementRule rule, String sentence, String gain) {
        Moves.play(layout, violation.shard(), operation);
        return treated(violation, operation, rule, sentence, gain);
    }

    private Finding treated(
            PlacementViolation violation, ShardOperation operation, PlacementRule rule, String sentence, String gain) {
        ShardChange remedy = new ShardChange(layout.shard(violation.shard()).shard(), operation, rule, sentence, gain);
        return finding(violation, sentence, remedy, false);
    }

    private Finding noTarget(PlacementViolation violation, String problem, int source) {
        return finding(
                violation,
                problem + " No server can take the replica (" + constraints.whyNoTarget(violation.shard(), source)
                        + ").",
                null,
                true);
    }

    private Finding waiting(PlacementViolation violation, String problem) {
        int shard = violation.shard();
        if (layout.shard(shard).isOnHold()) {
            return untreated(
                    violation,
                    problem + " The shard is on hold: it has no leader, its replicas differ, or an operation on it"
                            + " failed recently.");
        }
        if (layout.isBusy(shard)) {
            return untreated(violation, problem + " The repair is waiting for another change of the shard.");
        }
        return untreated(
                violation,
                problem + " The repair waits until " + labelsOfSilent(shard, layout.voters(shard)) + " answers.");
    }

    private Finding untreated(PlacementViolation violation, String sentence) {
        return finding(violation, sentence, null, false);
    }

    private Finding finding(
            PlacementViolation violation, String sentence, @Nullable ShardChange remedy, boolean needsPlace) {
        return new Finding(
                violation.kind(),
                violation.shard() == Layout.NONE
                        ? null
                        : layout.shard(violation.shard()).shard(),
                violation.server() == Layout.NONE ? null : id(violation.server()),
                sentence,
                remedy,
                needsPlace);
    }

    /**
     * Replicas that could leave a zone in which the shard has too many: those that shall go when all is planned
     * together; from the most crowded zone first, then from the servers that have the most, because rebalancing that
     * later would cost another copy.
     */
    private int[] crowding(int shard) {
        return serving(
                shard,
                voter -> excess(shard, voter) > 0,
                Comparator.<Integer, Boolean>comparing(voter -> !targets.isGoing(shard, voter))
                        .thenComparingInt(voter -> -excess(shard, voter))
                        .thenComparingInt(voter -> -layout.replicas(voter))
                        .thenComparing(voter -> layout.leader(shard) == voter));
    }

    /**
     * Replicas that a shard with too many could do without: those that shall go when all is planned together; from the
     * most crowded zone first; the leader last, because it would have to be changed, and keeping leaders keeps shards
     * even; then from the servers that have the most.
     */
    private int[] spareable(int shard) {
        return serving(
                shard,
                voter -> true,
                Comparator.<Integer, Boolean>comparing(voter -> !targets.isGoing(shard, voter))
                        .thenComparingInt(voter -> -Math.max(0, excess(shard, voter)))
                        .thenComparing(voter -> layout.leader(shard) == voter)
                        .thenComparingInt(voter -> -layout.replicas(voter)));
    }

    private int[] serving(int shard, IntPredicate isMeant, Comparator<Integer> order) {
        return Arrays.stream(layout.voters(shard))
                .filter(voter -> layout.eligibility(voter) == ServerEligibility.SERVING)
                .filter(isMeant)
                .boxed()
                .sorted(order.thenComparing(Comparator.naturalOrder()))
                .mapToInt(Integer::intValue)
                .toArray();
    }

    /** By how many the shard's replicas in the server's zone exceed what is allowed. */
    private int excess(int shard, int server) {
        int zone = layout.zoneOf(server);
        return layout.stayingInZone(shard, zone, Layout.NONE) - layout.zoneLimit(zone);
    }

    private String zoneName(int zone) {
        String name = IntStream.range(0, layout.servers())
                .filter(server -> layout.zoneOf(server) == zone)
                .mapToObj(server -> layout.server(server).zone())
                .findFirst()
                .orElse("");
        return name.isEmpty() ? "the unnamed zone" : "zone " + name;
    }

    private String voterGain(int shard, int difference) {
        int voters = layout.voters(shard).length;
        return "replicas " + voters + " to " + (voters + difference);
    }

    private int[] votersNow(int shard) {
        return layout.shard(shard).voters().stream().mapToInt(layout::number).toArray();
    }

    private int alive(int shard, int[] voters) {
        return (int) Arrays.stream(voters)
                .filter(voter -> layout.isAlive(shard, voter))
                .count();
    }

    private String labelsOfSilent(int shard, int[] voters) {
        return Arrays.stream(voters)
                .filter(voter -> !layout.isAlive(shard, voter))
                .mapToObj(layout::label)
                .sorted()
                .collect(Collectors.joining(", "));
    }

    private String name(PlacementViolation violation) {
        return "Shard " + layout.shard(violation.shard()).shard();
    }

    private ServerId id(int server) {
        return layout.server(server).server();
    }

    /** The servers that a plan for all shards has chosen. */
    interface Targets {
        Targets NONE = new Targets() {};

        /** The servers that are to get a replica of the shard, ascending. */
        default int[] coming(int shard) {
            return new int[0];
        }

        /** Whether this server is to lose its replica of the shard. */
        default boolean isGoing(int shard, int server) {
            return false;
        }
    }
}
