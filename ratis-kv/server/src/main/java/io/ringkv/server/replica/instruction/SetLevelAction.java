package io.ringkv.server.replica.instruction;

import io.ringkv.common.FeatureLevel;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.shardlog.LogFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Commits SET_LEVEL, alone in its entry, to the log of a shard that this server leads. */
public final class SetLevelAction implements InstructionAction {
    private static final Logger LOG = LoggerFactory.getLogger(SetLevelAction.class);

    /**
     * After this timeout the entry's outcome is left unknown. The manager repeats the instruction, which is harmless.
     */
    private static final long TIMEOUT_MILLIS = 5_000;

    private final LocalLeaderLookup leaders;
    private final ShardLogEntries entries;

    public SetLevelAction(LocalLeaderLookup leaders, ShardLogEntries entries) {
        this.leaders = leaders;
        this.entries = entries;
    }

    @Override
    public CompletableFuture<Boolean> act(Order order) throws RefusedException {
        int level = order.message().getSetLevel().getLevel();
        if (!FeatureLevel.isKnown(level)) {
            throw new RefusedException(
                    "feature level " + level + " is not known (known: up to " + LogFormat.HIGHEST_LEVEL + ")");
        }
        LocalLeaderLookup.Leader leader = leaders.leader(order);
        if (leader == null) {
            return SKIPPED;
        }
        if (leader.meta().level() >= level) {
            return EXECUTED;
        }
        leaders.accept(order);
        HostedReplica replica = leader.replica();
        return replica.submit(entries.setLevel(leader.meta(), replica.shardTimeMillis(), level))
                .toCompletableFuture()
                .orTimeout(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .handle((outcome, failure) -> {
                    if (failure == null) {
                        LOG.info("event=shard-level-raised shard={} level={}", replica.shard(), level);
                    } else {
                        LOG.info(
                                "event=shard-level-outcome-unknown shard={} why=\"{}\"",
                                replica.shard(),
                                String.valueOf(failure));
                    }
                    return failure == null;
                });
    }
}
