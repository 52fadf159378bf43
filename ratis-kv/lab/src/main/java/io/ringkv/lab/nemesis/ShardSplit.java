package io.ringkv.lab.nemesis;

import io.ringkv.lab.schedule.FaultKind;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.rpc.StartSplit;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Starts the split of a shard. It does not wait for the end, so that the next fault may hit the split. */
final class ShardSplit implements FaultAction {
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private final Members members;
    private final int choice;
    private final int before;
    private final BooleanSupplier ended;
    private StartSplit request = StartSplit.getDefaultInstance();

    /** @param before how many splits this run has tried */
    ShardSplit(Members members, int choice, int before, BooleanSupplier ended) {
        this.members = members;
        this.choice = choice;
        this.before = before;
        this.ended = ended;
    }

    @Override
    public List<String> words() {
        return List.of("shard", Integer.toString(request.getShard()));
    }

    /** Starts the split too, because only the attempt shows whether the managers allow it at that instant. */
    @Override
    public boolean awaitPermission() throws IOException, InterruptedException {
        return before < FaultKind.SPLITS_PER_RUN && members.await(this::tryToStart, PATIENCE, ended);
    }

    private boolean tryToStart() throws InterruptedException {
        List<ShardStatus> shards = members.shards();
        if (request.getShard() == 0 && !shards.isEmpty()) {
            // One of those that were split least often, which have the most keys.
            long lowest = shards.stream()
                    .mapToLong(shard -> shard.getRecord().getRangeEpoch())
                    .min()
                    .orElseThrow();
            List<ShardStatus> widest = shards.stream()
                    .filter(shard -> shard.getRecord().getRangeEpoch() == lowest)
                    .toList();
            request = StartSplit.newBuilder()
                    .setShard(widest.get(choice % widest.size()).getRecord().getShard())
                    .setRangeEpoch(lowest)
                    .build();
        }
        return request.getShard() != 0
                && members.tryChange(
                        ChangeRequest.newBuilder().setStartSplit(request).build());
    }

    @Override
    public void inflict() {}

    @Override
    public void undo() {}
}
