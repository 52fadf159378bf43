package io.ringkv.manager.recovery;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.manager.state.ClusterState;
import java.util.List;
import java.util.Map;

/**
 * The plan for rebuilding the manager group.
 *
 * @param state the state with which the new group starts; its only member is the recovered manager
 * @param survivorRingEpoch the ring epoch at which the survivor's log ends; 0 without a survivor
 * @param serversRingEpoch the ring epoch of the servers' newest shard map; 0 if none has one
 * @param fenced the old members, which can never be members under their ids again
 * @param absent why each server that does not answer does not, by id
 * @param shardNotes what an operator should know about single shards
 * @param notes what else an operator should know
 * @param blockers why the plan cannot be applied; empty if it can
 */
public record GroupPlan(
        ClusterState state,
        long survivorRingEpoch,
        long serversRingEpoch,
        List<ManagerRecord> fenced,
        Map<ServerId, String> absent,
        Map<ShardId, String> shardNotes,
        List<String> notes,
        List<String> blockers) {

    public GroupPlan {
        fenced = List.copyOf(fenced);
        absent = Map.copyOf(absent);
        shardNotes = Map.copyOf(shardNotes);
        notes = List.copyOf(notes);
        blockers = List.copyOf(blockers);
    }

    /** The recovered manager. */
    public ManagerRecord manager() {
        return state.managers().members().get(0);
    }

    /** The first term, ring epoch, replica epoch and operation number of the new group. */
    public long floor() {
        return state.ringEpoch();
    }
}
