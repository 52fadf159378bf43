package io.ringkv.manager.operation;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import java.util.Comparator;
import java.util.Objects;

/**
 * A replica that is no longer a voter, or never became one, and that its server must delete once it is reachable. Kept
 * until the server confirms the deletion or is removed.
 *
 * @param shard the shard
 * @param group its incarnation
 * @param server where the replica is, or may be
 * @param epoch replica epoch of the instruction; above all that were given before
 * @param configuration committed configuration without the server
 */
public record PendingDeletion(
        ShardId shard, GroupId group, ServerId server, long epoch, VoterConfiguration configuration) {

    /** By shard, then server, of which there is at most one each. */
    public static final Comparator<PendingDeletion> ORDER =
            Comparator.comparing(PendingDeletion::shard).thenComparing(PendingDeletion::server);

    /** @throws IllegalArgumentException if the server is in the configuration, or the epoch below 1 */
    public PendingDeletion {
        Objects.requireNonNull(shard, "shard");
        Objects.requireNonNull(group, "group");
        Objects.requireNonNull(server, "server");
        Objects.requireNonNull(configuration, "configuration");
        if (epoch < 1 || configuration.voters().contains(server)) {
            throw new IllegalArgumentException("deletion of shard " + shard + " at " + server + ": epoch " + epoch
                    + ", voters " + configuration.voters()
                    + " (expected: epoch 1 or more, and the server not among the voters)");
        }
    }

    /** Whether it is this shard's replica at this server. */
    public boolean isAt(ShardId ofShard, ServerId atServer) {
        return shard.equals(ofShard) && server.equals(atServer);
    }
}
