package io.ringkv.manager.placement.repair;

import io.ringkv.manager.placement.Constraints;
import io.ringkv.manager.placement.Layout;
import io.ringkv.manager.placement.PlacementView;
import java.util.List;

/**
 * Finds the problems in a placement and proposes a repair for each.
 *
 * <p><b>Goals</b>, in this order:
 *
 * <ol>
 *   <li>No shard loses its majority because of a change: what has lost it already is only reported.
 *   <li>What is nearest to losing its majority is repaired first.
 *   <li>A replica is copied at most once: targets are chosen so that the result is even as well.
 *   <li>The sentence of each finding says all that an operator needs: what, where, and what is done or is missing.
 * </ol>
 *
 * <p><b>Constraints</b>, never broken by a remedy: those of {@link Constraints}; at most one remedy per shard, none for
 * a shard that is busy or on hold; a replica whose server lives moves only while every voter of its shard answers.
 *
 * <p><b>Algorithm.</b> (1) {@link ViolationScanner}: every shard and every server is looked at by itself. (2)
 * Violations are sorted: by kind, then by how many more voters the shard could lose, then by shard, then by server. (3)
 * {@link TargetPlan}: the final servers of the shards that need repair. (4) In the order of violations,
 * {@link RepairPlanner} chooses what to do and plays it on the layout, so that later choices see it.
 *
 * <p>Example, servers a b c d, three replicas wanted, b is DOWN, shard 1 on a b c, shard 2 on a b d: shard 1 finds its
 * replacement on d, shard 2 on c.
 *
 * <p>Time: O(replicas × log) to look, and at worst O(servers) per remedy.
 */
public final class PlacementChecker {

    private PlacementChecker() {}

    /**
     * What is wrong, most urgent first. The remedies can be carried out in any order and any of them alone.
     *
     * <p>A remedy is a step: when it is done, the shard may show the next thing wrong with it.
     */
    public static List<Finding> check(PlacementView view) {
        return check(new Layout(view));
    }

    /** The same, and applies the remedies to the layout. */
    static List<Finding> check(Layout layout) {
        Constraints constraints = new Constraints(layout);
        List<PlacementViolation> violations = ViolationScanner.of(layout, constraints);
        boolean changesVoters =
                violations.stream().anyMatch(violation -> violation.kind().changesVoters());
        RepairPlanner.Targets targets = changesVoters ? TargetPlan.of(layout.view()) : RepairPlanner.Targets.NONE;
        RepairPlanner remedies = new RepairPlanner(layout, constraints, targets);
        return violations.stream().map(remedies::treat).toList();
    }
}
