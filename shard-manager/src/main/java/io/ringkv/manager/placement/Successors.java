package io.ringkv.manager.placement;

import io.ringkv.manager.operation.LeaderHandicap;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToIntFunction;

/**
 * Chooses a shard's next leader: of the eligible voters with the least handicap, the one that leads the fewest shards.
 */
public final class Successors {

    private Successors() {}

    /**
     * The voter that shall lead instead of a server, or {@link Layout#NONE} if no other may lead now.
     *
     * @param leaving the server that shall not lead
     */
    public static int choose(Layout layout, int shard, int leaving) {
        int best = Layout.NONE;
        int readOnly = Layout.NONE;
        for (int voter : layout.voters(shard)) {
            if (voter != leaving && isEligible(layout, shard, voter)) {
                best = better(layout, shard, best, voter);
            } else if (voter != leaving && canLead(layout, shard, voter)) {
                readOnly = better(layout, shard, readOnly, voter);
            }
        }
        return best == Layout.NONE ? readOnly : best;
    }

    /** Whether another voter may lead and is not read-only. */
    public static boolean hasWritable(Layout layout, int shard, int leader) {
        for (int voter : layout.voters(shard)) {
            if (voter != leader && isEligible(layout, shard, voter)) {
                return true;
            }
        }
        return false;
    }

    /** Whether the server may be given shards to lead, so that leaders are spread more evenly. */
    public static boolean mayLead(Layout layout, int server) {
        return layout.eligibility(server) == ServerEligibility.SERVING
                && !layout.server(server).isReadOnly();
    }

    /** Whether its replica of this shard may be made its leader. */
    public static boolean mayLead(Layout layout, int shard, int server) {
        return isEligible(layout, shard, server) && !hasLower(layout, shard, server, LeaderHandicap::rank);
    }

    /**
     * Whether a leader should give way to another voter with less of a handicap. A handicap that all voters share moves
     * no leader.
     */
    public static boolean hasBetter(Layout layout, int shard, int server) {
        return hasLower(layout, shard, server, LeaderHandicap::rankForMoving);
    }

    private static boolean hasLower(Layout layout, int shard, int server, ToIntFunction<Set<LeaderHandicap>> rank) {
        int own = rank.applyAsInt(handicaps(layout, shard, server));
        return own > 0
                && Arrays.stream(layout.voters(shard))
                        .anyMatch(voter -> isEligible(layout, shard, voter)
                                && rank.applyAsInt(handicaps(layout, shard, voter)) < own);
    }

    /** The worst handicap that a server has and its successor has not. */
    public static Optional<LeaderHandicap> disadvantage(Layout layout, int shard, int server) {
        int successor = choose(layout, shard, server);
        return handicaps(layout, shard, server).stream()
                .filter(handicap -> successor != Layout.NONE
                        && !handicaps(layout, shard, successor).contains(handicap))
                .max(Comparator.naturalOrder());
    }

    private static int handicap(Layout layout, int shard, int server) {
        return LeaderHandicap.rank(handicaps(layout, shard, server));
    }

    private static Set<LeaderHandicap> handicaps(Layout layout, int shard, int server) {
        return layout.shard(shard).faults().handicapsOf(layout.server(server).server());
    }

    private static boolean isEligible(Layout layout, int shard, int server) {
        return mayLead(layout, server) && isFit(layout, shard, server);
    }

    /** Whether it can lead at all: a read-only leader is better than none. */
    private static boolean canLead(Layout layout, int shard, int server) {
        return layout.eligibility(server) == ServerEligibility.SERVING && isFit(layout, shard, server);
    }

    private static boolean isFit(Layout layout, int shard, int server) {
        return !layout.shard(shard)
                .faults()
                .unfitToLead()
                .contains(layout.server(server).server());
    }

    private static int better(Layout layout, int shard, int best, int candidate) {
        if (best != Layout.NONE && handicap(layout, shard, candidate) != handicap(layout, shard, best)) {
            return handicap(layout, shard, candidate) < handicap(layout, shard, best) ? candidate : best;
        }
        if (best == Layout.NONE || layout.led(candidate) < layout.led(best)) {
            return candidate;
        }
        return layout.led(candidate) == layout.led(best) ? Math.min(best, candidate) : best;
    }
}
