package io.ringkv.manager.placement.plan;

import io.ringkv.manager.placement.Layout;
import io.ringkv.manager.placement.OperationLimits;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.ServerEligibility;
import io.ringkv.manager.placement.ShardChange;
import io.ringkv.manager.placement.repair.Finding;
import io.ringkv.manager.placement.repair.PlacementChecker;
import java.util.ArrayList;
import java.util.List;

/**
 * The steps and cost of a cluster change, found by simulating the planner until it proposes nothing more. The
 * simulation uses the same code as the real change, so that the two agree.
 *
 * <p>As many replicas are copied as planned, whatever starts and ends first, where there are no zones. With zones of
 * unlike size a plan can be wrong by a copy or two: what is repaired is the same, but how many moves then rebalance the
 * rest depends on which replicas came where meanwhile.
 *
 * <p>It assumes that every operation succeeds, that what is in progress now has succeeded already, that no shard is on
 * hold, and that the liveness of servers does not change.
 *
 * @param change the change
 * @param refusals why it must not be made, one sentence each; if there are any, there are no steps and no costs
 * @param warnings side effects that the operator should know about
 * @param steps the operations, in the order in which they may start
 * @param cost what they cost
 * @param remaining what will be wrong when all is done
 * @param result the placement when all is done
 */
public record Plan(
        PlannedChange change,
        List<String> refusals,
        List<String> warnings,
        List<ShardChange> steps,
        PlanCost cost,
        List<Finding> remaining,
        PlacementView result) {

    /** A server that holds so many times the average, and as many replicas more, is worth a warning. */
    private static final int OVERFULL_FACTOR = 2;

    /** Keeps copies. */
    public Plan {
        refusals = List.copyOf(refusals);
        warnings = List.copyOf(warnings);
        steps = List.copyOf(steps);
        remaining = List.copyOf(remaining);
    }

    /**
     * Plans a change.
     *
     * @param view the cluster as it is now
     * @param limits how much may be in progress at once, for the estimate of time
     */
    public static Plan of(PlacementView view, PlannedChange change, OperationLimits limits) {
        List<String> refusals = ChangeRules.refusals(view, change);
        if (!refusals.isEmpty()) {
            return refused(view, change, refusals);
        }
        PlanSimulator run = PlanSimulator.toTheEnd(ChangeRules.apply(view, change), limits);
        List<Finding> remaining = PlacementChecker.check(run.view());
        refusals = refusalsAfter(change, remaining);
        if (!refusals.isEmpty()) {
            return refused(view, change, refusals);
        }
        List<String> warnings = new ArrayList<>(ChangeRules.warnings(view, change));
        warnings.addAll(overfull(run.view()));
        return new Plan(change, List.of(), warnings, run.steps(), run.cost(), remaining, run.view());
    }

    /** Whether the change can be made. */
    public boolean isPossible() {
        return refusals.isEmpty();
    }

    private static Plan refused(PlacementView view, PlannedChange change, List<String> refusals) {
        return new Plan(
                change, refusals, List.of(), List.of(), PlanCost.none(view), PlacementChecker.check(view), view);
    }

    /** The fullest server, if it holds far more than others could: what zones of unlike size come to. */
    private static List<String> overfull(PlacementView view) {
        Layout layout = new Layout(view);
        int fullest = Layout.NONE;
        int serving = 0;
        int replicas = 0;
        for (int server = 0; server < layout.servers(); server++) {
            if (layout.eligibility(server) == ServerEligibility.SERVING) {
                serving++;
                replicas += layout.replicas(server);
                if (fullest == Layout.NONE || layout.replicas(server) > layout.replicas(fullest)) {
                    fullest = server;
                }
            }
        }
        int most = fullest == Layout.NONE ? 0 : layout.replicas(fullest);
        if ((long) most * serving <= (long) OVERFULL_FACTOR * (replicas + serving)) {
            return List.of();
        }
        return List.of("Server " + layout.label(fullest) + " will hold " + most + " replicas, the average is "
                + replicas / serving + ": its zone has too few servers for its share.");
    }

    /**
     * Refusals that only the simulation reveals: a server that cannot be drained, or replicas that no server can take.
     */
    private static List<String> refusalsAfter(PlannedChange change, List<Finding> remaining) {
        List<String> refusals = new ArrayList<>();
        for (Finding finding : remaining) {
            boolean isDue = switch (finding.kind()) {
                case DRAINING_REPLICA -> change instanceof PlannedChange.Drain;
                case TOO_FEW_REPLICAS -> change instanceof PlannedChange.Replication;
                default -> false;
            };
            if (isDue && finding.needsPlace()) {
                refusals.add(finding.sentence());
            }
        }
        return refusals;
    }
}
