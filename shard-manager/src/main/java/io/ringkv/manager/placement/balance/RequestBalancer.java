package io.ringkv.manager.placement.balance;

import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.placement.Layout;
import io.ringkv.manager.placement.PlacementRule;
import io.ringkv.manager.placement.ShardChange;
import io.ringkv.manager.placement.ShardOperation;
import io.ringkv.manager.placement.Successors;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Takes requests off a busy server by transferring leaderships, which copies no data.
 *
 * <p>A server that leads more shards than the other gives one; else two are exchanged, so the counts stay as even as
 * they are. The greater rate of the pair must fall by a fifth and by {@link #LEAST_GAIN}, so this comes to an end, and
 * small changes start nothing. If only half of an exchange is carried out, {@link LeaderBalancer} passes on the shard
 * with the fewest requests.
 *
 * <p>Used once, by one thread.
 */
final class RequestBalancer {
    /** In requests per second. */
    private static final long LEAST_GAIN = 500;

    private static final int LEAST_GAIN_PARTS = 5;

    /**
     * A shard given, and one returned or {@link Layout#NONE}; and the rate of the busier of the two servers afterwards.
     */
    private record Exchange(int source, int target, int given, int returned, long greaterRate) {}

    private final Layout layout;
    private final long[] rates;

    private RequestBalancer(Layout layout) {
        this.layout = layout;
        this.rates = new long[layout.servers()];
        for (int shard = 0; shard < layout.shards(); shard++) {
            if (layout.leader(shard) != Layout.NONE) {
                rates[layout.leader(shard)] += rate(shard);
            }
        }
    }

    /** The best exchange of the busiest server that has any. */
    static List<ShardChange> propose(Layout layout) {
        RequestBalancer balancer = new RequestBalancer(layout);
        return IntStream.range(0, layout.servers())
                .filter(server -> balancer.rates[server] > LEAST_GAIN)
                .boxed()
                .sorted(Comparator.comparingLong(server -> -balancer.rates[server]))
                .map(balancer::bestOf)
                .flatMap(Optional::stream)
                .findFirst()
                .map(balancer::transfers)
                .orElse(List.of());
    }

    private Optional<Exchange> bestOf(int source) {
        long most = rates[source] - Math.max(LEAST_GAIN, rates[source] / LEAST_GAIN_PARTS);
        Exchange best = null;
        for (int target = 0; target < layout.servers(); target++) {
            if (rates[target] >= most) {
                continue;
            }
            List<Integer> back =
                    layout.led(source) > layout.led(target) ? List.of(Layout.NONE) : passable(target, source);
            for (int given : passable(source, target)) {
                for (int returned : back) {
                    long difference = rate(given) - rate(returned);
                    long greater = Math.max(rates[source] - difference, rates[target] + difference);
                    if (greater <= most && (best == null || greater < best.greaterRate())) {
                        best = new Exchange(source, target, given, returned, greater);
                    }
                }
            }
        }
        return Optional.ofNullable(best);
    }

    private List<Integer> passable(int source, int target) {
        return layout.shardsOn(source).stream()
                .filter(shard -> layout.leader(shard) == source
                        && layout.holds(target, shard)
                        && layout.isMovable(shard)
                        && Successors.mayLead(layout, shard, target))
                .toList();
    }

    private long rate(int shard) {
        return shard == Layout.NONE ? 0 : layout.shard(shard).requestsPerSecond();
    }

    private List<ShardChange> transfers(Exchange exchange) {
        ShardChange given = transfer(exchange, exchange.given(), exchange.target());
        return exchange.returned() == Layout.NONE
                ? List.of(given)
                : List.of(given, transfer(exchange, exchange.returned(), exchange.source()));
    }

    private ShardChange transfer(Exchange exchange, int shard, int leader) {
        String source = layout.label(exchange.source());
        String target = layout.label(exchange.target());
        return new ShardChange(
                layout.shard(shard).shard(),
                new ShardOperation(
                        OperationKind.TRANSFER_LEADER,
                        null,
                        layout.server(leader).server()),
                PlacementRule.EVEN_REQUESTS,
                "Server " + source + " leads shards with " + rates[exchange.source()] + " requests/s, " + target
                        + " only " + rates[exchange.target()] + ".",
                "higher rate of " + source + " and " + target + " " + rates[exchange.source()] + " to "
                        + exchange.greaterRate());
    }
}
