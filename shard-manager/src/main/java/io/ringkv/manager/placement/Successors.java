package io.ringkv.manager.placement;

/** Chooses a shard's next leader: the eligible voter that leads the fewest shards. */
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
            if (voter != leaving && mayLead(layout, shard, voter)) {
                best = better(layout, best, voter);
            } else if (voter != leaving && canLead(layout, shard, voter)) {
                readOnly = better(layout, readOnly, voter);
            }
        }
        return best == Layout.NONE ? readOnly : best;
    }

    /** Whether another voter may lead and is not read-only. */
    public static boolean hasWritable(Layout layout, int shard, int leader) {
        for (int voter : layout.voters(shard)) {
            if (voter != leader && mayLead(layout, shard, voter)) {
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

    private static int better(Layout layout, int best, int candidate) {
        if (best == Layout.NONE || layout.led(candidate) < layout.led(best)) {
            return candidate;
        }
        return layout.led(candidate) == layout.led(best) ? Math.min(best, candidate) : best;
    }
}
