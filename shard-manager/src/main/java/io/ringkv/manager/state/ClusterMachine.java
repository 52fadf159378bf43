package io.ringkv.manager.state;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.manager.proto.ManagerEvent;
import java.util.ArrayList;
import java.util.List;

/**
 * The state machine of the shard manager, as one pure function.
 *
 * <p>A leader's decision is linearizable without a lease or barrier because it names the Raft term in which it was
 * made, and has no effect unless its entry was appended in that same term. It was therefore made by the leader of that
 * term, and only that leader can have committed entries between the decision and its entry. That leader's commands
 * check the state that they expect.
 */
public final class ClusterMachine {

    private ClusterMachine() {}

    /**
     * Applies one committed entry.
     *
     * @param term Raft term in which the entry was appended
     * @param index Raft index of the entry
     */
    public static Applied apply(ClusterState state, LoggedCommand logged, long term, long index) {
        if (logged.decidedInTerm() > 0 && logged.decidedInTerm() != term) {
            Refusal stale = Refusal.of(
                    ErrorCode.STALE_INSTRUCTION,
                    "The decision was made in term " + logged.decidedInTerm() + " but appended in term " + term);
            return new Applied(state, List.of(), stale);
        }
        Decision decision = logged.command().decide(state);
        if (decision.events().isEmpty()) {
            return new Applied(state, List.of(), decision.refusal());
        }
        if (logged.expectedRingEpoch() > 0 && logged.expectedRingEpoch() != state.ringEpoch()) {
            Refusal gone = Refusal.of(
                    ErrorCode.PLAN_STALE,
                    "The plan was made for ring epoch " + logged.expectedRingEpoch() + ", but the current epoch is "
                            + state.ringEpoch());
            return new Applied(state, List.of(), gone);
        }
        return fold(
                state,
                decision.events(),
                Math.max(logged.wallMillis(), state.history().lastWallMillis()),
                term,
                index);
    }

    private static Applied fold(ClusterState state, List<ManagerEvent> events, long wallMillis, long term, long index) {
        List<ClusterEvent> meanings = events.stream().map(ClusterEvent::of).toList();
        long ringEpoch = state.ringEpoch() + (meanings.stream().anyMatch(ClusterEvent::isPublished) ? 1 : 0);
        ClusterState folded = state;
        for (ClusterEvent event : meanings) {
            folded = event.foldInto(folded);
        }
        List<ManagerEvent> recorded = new ArrayList<>(events.size());
        for (ManagerEvent event : events) {
            recorded.add(event.toBuilder()
                    .setNumber(state.history().total() + recorded.size() + 1)
                    .setWallMillis(wallMillis)
                    .setRingEpoch(ringEpoch)
                    .setTerm(term)
                    .setIndex(index)
                    .build());
        }
        return new Applied(
                folded.withHistory(ringEpoch, HistoryReplay.append(state.history(), recorded, folded.level())),
                recorded,
                null);
    }
}
