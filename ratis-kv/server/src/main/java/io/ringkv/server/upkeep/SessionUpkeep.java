package io.ringkv.server.upkeep;

import io.ringkv.common.wire.Opcode;
import io.ringkv.shardlog.proto.ExpireOp;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Frees the unused sessions of deleted users, once for each deletion and term. Runs in the upkeep lane. */
final class SessionUpkeep {
    private final RecentPolicies policies;
    private final Set<Integer> freed = new HashSet<>();

    SessionUpkeep(RecentPolicies policies) {
        this.policies = policies;
    }

    CompletableFuture<NextRun> free(LedShard shard) {
        freed.retainAll(policies.deletedUsers());
        for (int user : policies.deletedUsers()) {
            if (shard.reader().usage().sessions().of(user) > 0 && freed.add(user)) {
                return shard.propose(
                                Opcode.EXPIRE,
                                ExpireOp.newBuilder().setDeletedUser(user).build())
                        .thenApply(forgotten -> NextRun.AT_ONCE);
            }
        }
        return NextRun.nothingDue();
    }
}
