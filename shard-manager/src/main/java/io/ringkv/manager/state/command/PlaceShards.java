package io.ringkv.manager.state.command;

import com.google.common.collect.Lists;
import io.ringkv.common.Feature;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.proto.PlaceShardsCommand;
import io.ringkv.manager.proto.ShardsPlacedEvent;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.StateMessages;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes the initial placement of all shards. Group ids and lineages are random, so the proposer generates them.
 *
 * <p>Placement is made once for all: a second one, however it came about, is refused, because the servers may hold data
 * of the first.
 *
 * @param shards all shards, as they shall be
 */
public record PlaceShards(List<ManagedShard> shards) implements ClusterCommand {

    /** Keeps a copy in the order of shard numbers. */
    public PlaceShards {
        shards = shards.stream()
                .sorted(Comparator.comparing(shard -> shard.record().id()))
                .toList();
    }

    @Override
    public Decision decide(ClusterState state) {
        BootstrapRecord bootstrapRecord = state.bootstrapRecord();
        if (bootstrapRecord == null) {
            return Decision.refuse(ErrorCode.NOT_BOOTSTRAPPED, "The cluster does not exist yet");
        }
        if (state.isPlaced()) {
            return Decision.refuse(
                    ErrorCode.CONDITION_FAILED, "The " + state.shards().size() + " shards are already placed");
        }
        String flaw = flaw(state, bootstrapRecord);
        return flaw == null
                ? Decision.of(ManagerEvent.newBuilder()
                        .setShardsPlaced(ShardsPlacedEvent.newBuilder()
                                .addAllShards(Lists.transform(shards, StateMessages::toMessage))))
                : Decision.refuse(ErrorCode.INVALID_ARGUMENT, "The placement is not valid: " + flaw);
    }

    private @Nullable String flaw(ClusterState state, BootstrapRecord bootstrapRecord) {
        ClusterSettings settings = bootstrapRecord.settings();
        // Whether to make more is the leader's decision; a manager of the first release would refuse them.
        boolean mayBeMore = Feature.SPLITS.isActive(state.level());
        if (shards.size() < settings.shards() || (shards.size() > settings.shards() && !mayBeMore)) {
            return "it has " + shards.size() + " shards, not " + settings.shards();
        }
        if (distinct(shards.stream().map(shard -> shard.record().id()).toList()) != shards.size()) {
            return "a shard occurs twice";
        }
        if (distinct(shards.stream().map(shard -> shard.record().group()).toList()) != shards.size()
                || distinct(shards.stream().map(ManagedShard::lineage).toList()) != shards.size()) {
            return "a group id or lineage occurs twice";
        }
        if (!coversRing(bootstrapRecord)) {
            return "the ranges do not cover the ring exactly once";
        }
        for (ManagedShard shard : shards) {
            String shardFlaw = flaw(state, shard);
            if (shardFlaw != null) {
                return "shard " + shard.record().id() + " " + shardFlaw;
            }
        }
        return null;
    }

    private static @Nullable String flaw(ClusterState state, ManagedShard shard) {
        ShardRecord record = shard.record();
        if (record.incarnation() != ManagedShard.FIRST_INCARNATION
                || record.rangeEpoch() != ManagedShard.FIRST_EPOCH
                || record.replicaEpoch() != ManagedShard.FIRST_EPOCH
                || shard.reservedEpoch() != ManagedShard.FIRST_EPOCH
                || shard.settled()) {
            return "does not begin with incarnation and epochs 1, unsettled";
        }
        List<ServerId> voters = record.voters();
        if (voters.size() != record.replicas().size() || voters.size() != state.replicationFactor()) {
            return "has " + voters.size() + " voters among " + record.replicas().size() + " replicas, not "
                    + state.replicationFactor();
        }
        for (ServerId voter : voters) {
            RegisteredServer server = state.servers().get(voter);
            if (server == null || server.record().state() != ServerState.ACTIVE) {
                return "has a voter that is not ACTIVE: " + voter;
            }
            if (server.levelHighest() < shard.level()) {
                return "starts at level " + shard.level() + ", which " + voter + " cannot apply";
            }
        }
        return null;
    }

    private boolean coversRing(BootstrapRecord bootstrapRecord) {
        List<ShardRecord> records = shards.stream().map(ManagedShard::record).toList();
        return new ShardMap(bootstrapRecord.cluster(), 0, 0, records, List.of(), List.of(), FeatureLevel.LOWEST)
                .isComplete();
    }

    private static <T> int distinct(List<T> values) {
        return Set.copyOf(values).size();
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setPlaceShards(
                PlaceShardsCommand.newBuilder().addAllShards(Lists.transform(shards, StateMessages::toMessage)));
    }
}
