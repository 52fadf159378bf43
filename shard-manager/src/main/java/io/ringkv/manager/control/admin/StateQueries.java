package io.ringkv.manager.control.admin;

import io.ringkv.auth.rules.AccessText;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.state.ClusterEvent;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ClusterState.History;
import io.ringkv.manager.state.HistoryReplay;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.rpc.AccessQuestion;
import io.ringkv.rpc.AccessReport;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Answer;
import io.ringkv.rpc.HistoryEvent;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.Operations;
import io.ringkv.rpc.RingHistory;
import io.ringkv.rpc.RingHistoryQuestion;
import io.ringkv.rpc.SuspicionQuestion;
import io.ringkv.rpc.SuspicionReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Answers queries about the replicated state. Pure, and may be slow: do not run it on the control thread. */
public final class StateQueries {

    private StateQueries() {}

    /** The history of events. */
    static Answer history(ClusterState state, RingHistoryQuestion question) {
        History history = state.history();
        List<HistoryEvent> wanted = new ArrayList<>();
        for (ManagerEvent recorded :
                question.getSummary() ? ClusterEvent.withoutEarlierSteps(history.events()) : history.events()) {
            ClusterEvent event = ClusterEvent.of(recorded);
            String text = question.getSummary() ? event.summary(state::labelOf) : event.text(state::labelOf);
            if (!text.isEmpty() && (question.getUnpublished() || event.isPublished())) {
                wanted.add(HistoryEvent.newBuilder()
                        .setNumber(recorded.getNumber())
                        .setWallMillis(recorded.getWallMillis())
                        .setRingEpoch(recorded.getRingEpoch())
                        .setPublished(event.isPublished())
                        .setText(text)
                        .build());
            }
        }
        int from = question.getLimit() == 0 ? 0 : Math.max(0, wanted.size() - question.getLimit());

        RingHistory.Builder told = RingHistory.newBuilder()
                .setRingEpoch(state.ringEpoch())
                .setOldestRingEpoch(Math.max(1, history.oldestRingEpoch()))
                .addAllEvents(wanted.subList(from, wanted.size()));
        return Answer.newBuilder().setRingHistory(told).build();
    }

    /**
     * The shard map as it was.
     *
     * @throws RingKvException {@code NOT_FOUND} if the epoch is not kept
     */
    static Answer ringAt(ClusterState state, long ringEpoch) {
        ClusterState then = HistoryReplay.at(state.history(), ringEpoch);
        if (then == null || !then.exists()) {
            throw RingKvException.builder(ErrorCode.NOT_FOUND)
                    .sentence("Ring epoch " + ringEpoch + " is not in the history: the oldest is "
                            + Math.max(1, state.history().oldestRingEpoch()) + ", and the current one is "
                            + state.ringEpoch())
                    .advice("See ringkv ring history.")
                    .build();
        }
        return Answer.newBuilder()
                .setRingAt(ShardMapMessages.toMessage(then.shardMap()))
                .build();
    }

    /**
     * Operations that run, and those of the past that are kept.
     *
     * @param running from {@link OperationStatuses#running}
     * @param number only this one; 0 for all
     * @throws RingKvException {@code NOT_FOUND} if there is none of this number
     */
    static Answer operations(ClusterState state, List<OperationStatus> running, long number) {
        List<OperationStatus> all = new ArrayList<>(running);
        state.operations().finished().stream()
                .sorted(Comparator.comparingLong(Operation::number))
                .map(OperationStatuses::toMessage)
                .forEach(all::add);
        Operations.Builder told =
                Operations.newBuilder().setPaused(state.operations().paused());
        all.stream()
                .filter(operation -> number == 0 || operation.getNumber() == number)
                .forEach(told::addOperations);
        if (number != 0 && told.getOperationsCount() == 0) {
            throw noOperation(number);
        }
        return Answer.newBuilder().setOperations(told).build();
    }

    /** Which servers report which others as unreachable, for all servers or for one. */
    static Answer suspicion(ClusterState state, SuspicionReport report, SuspicionQuestion question) {
        if (question.getServer().isEmpty()) {
            return Answer.newBuilder().setSuspicion(report).build();
        }
        String label = state.labelOf(ServerNames.find(state, question.getServer()));
        SuspicionReport.Builder one = SuspicionReport.newBuilder();
        report.getServersList().stream()
                .filter(server -> server.getServer().equals(label))
                .forEach(one::addServers);
        return Answer.newBuilder().setSuspicion(one).build();
    }

    static RingKvException noOperation(long number) {
        return RingKvException.builder(ErrorCode.NOT_FOUND)
                .sentence("There is no operation " + number + ", or it is no longer in the history")
                .advice("See ringkv op list --all.")
                .build();
    }

    static Answer access(ClusterState state, AccessQuestion question) {
        AccessRules rules = question.getKeyspace().isEmpty()
                ? state.access().rules()
                : state.access().rulesOf(List.of("", question.getKeyspace()));
        return Answer.newBuilder()
                .setAccess(AccessReport.newBuilder().setRules(AccessText.visible(rules, question.getWithHashes())))
                .build();
    }

    /** @throws RingKvException {@code SHARD_NOT_FOUND} */
    static ManagedShard shard(ClusterState state, int number) {
        ManagedShard shard = number < 1 ? null : state.shards().get(new ShardId(number));
        if (shard == null) {
            throw new RingKvException(ErrorCode.SHARD_NOT_FOUND, "There is no shard " + number);
        }
        return shard;
    }
}
