package io.ringkv.server.replica;

import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.raft.DivisionState;
import io.ringkv.raft.FollowerProgress;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.snapshot.TransferProgress;
import io.ringkv.rpc.ArchivedPoint;
import io.ringkv.rpc.FollowerReport;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.PointAge;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.ShardHistory;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardSummary;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.engine.EngineStats;
import io.ringkv.store.engine.ReplicaDigests;
import io.ringkv.store.query.HistoryPins;
import java.util.Objects;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Builds the report on one replica that is sent to the manager. */
public final class ReplicaReports {
    private ReplicaReports() {}

    /**
     * The report on a replica, which is null if it is not hosted.
     *
     * @param instructionFailure for the replica's term, why the last instruction failed; empty if it did not
     */
    public static ReplicaReport of(
            LedgerEntry entry,
            @Nullable HostedReplica replica,
            LostReplicas lost,
            LongFunction<String> instructionFailure) {
        ReplicaReport.Builder report = ReplicaReport.newBuilder()
                .setShard(entry.shard().value())
                .setGroupId(IdMessages.toBytes(entry.group()))
                .setIncarnation(entry.incarnation())
                .setLedgerState(stateOf(entry.state()))
                .setLedgerReplicaEpoch(entry.replicaEpoch());
        LogPosition remains = lost.endOf(entry.group());
        if (entry.state() == LedgerEntry.State.LOST && remains.index() > 0) {
            report.setQuarantinedLogTerm(remains.term()).setQuarantinedLogIndex(remains.index());
        }
        if (replica == null || entry.state() == LedgerEntry.State.LOST) {
            report.setLifeCycle("ABSENT").setFailure(entry.reason());
        } else {
            // These values change concurrently, so the order matters: the applied fence, then the staged server, then
            // the voters. A server that is no longer staged then appears among the voters if it became one, and no
            // server is staged under an older fence once the reported fence has been applied.
            addState(report, replica);
            addDivision(report, replica);
        }
        return report.setInstructionFailure(instructionFailure.apply(report.getTerm()))
                .build();
    }

    private static LedgerState stateOf(LedgerEntry.State state) {
        return switch (state) {
            case PREPARED, JOINING -> LedgerState.LEDGER_STATE_PREPARED;
            case MEMBER -> LedgerState.LEDGER_STATE_MEMBER;
            case REMOVED -> LedgerState.LEDGER_STATE_REMOVED;
            case LOST -> LedgerState.LEDGER_STATE_LOST;
        };
    }

    private static void addDivision(ReplicaReport.Builder report, HostedReplica replica) {
        RaftDivision division = replica.raftDivision();
        long staged = division == null ? 0 : division.staged();
        DivisionState state = division == null ? DivisionState.ABSENT : division.state();
        ReplicaCondition condition = replica.condition();
        // The state of a replica that cannot be reopened still has the failure for which it was closed.
        String problem = condition.problem();
        String failure = problem.isEmpty() ? Objects.requireNonNullElse(replica.failure(), "") : problem;
        report.setLifeCycle(division == null ? condition.phase().name() : state.lifeCycle())
                .setRole(state.role())
                .setTerm(state.term())
                .setLeaderReady(state.running() && state.ready())
                .setLeaderHint(state.leaderHint())
                .setCommitIndex(Math.max(0, state.commitIndex()))
                .addAllVoters(state.voters().stream().sorted().toList())
                .setConfigurationTransitional(!state.previousVoters().isEmpty())
                .setConfigurationIndex(Math.max(0, state.configurationIndex()))
                .setConfigurationCommitted(state.configurationCommitted())
                .setFailure(ReplicaFault.truncate(failure));
        LogPosition last = division == null ? replica.unrepaired() : division.lastLogged();
        if (last != null) {
            report.setStoreDamaged(division == null);
            report.setLastLogTerm(Math.max(0, last.term())).setLastLogIndex(Math.max(0, last.index()));
        }
        if (division != null && state.running()) {
            report.setConfigurationTerm(division.configurationTerm());
            report.setStagedServer(staged);
            for (FollowerProgress follower : division.followers()) {
                report.addFollowers(reportOf(follower, division));
            }
        }
    }

    private static FollowerReport reportOf(FollowerProgress follower, RaftDivision division) {
        TransferProgress transfer = division.machine().outgoingSnapshots().to(follower.id());
        return FollowerReport.newBuilder()
                .setServerId(follower.id())
                .setMatchIndex(Math.max(0, follower.matchIndex()))
                .setSilentMillis(Math.max(0, follower.silentMillis()))
                .setSnapshotSentBytes(transfer == null ? 0 : transfer.sentBytes())
                .setSnapshotTotalBytes(transfer == null ? 0 : transfer.totalBytes())
                .build();
    }

    private static void addDigests(ReplicaReport.Builder report, @Nullable ReplicaDigests digests) {
        if (digests == null || digests.applied().index() < 0) {
            return;
        }
        report.setStateDigest(DigestMessages.of(digests.applied()));
        ReplicaDigests.At mark = digests.mark();
        if (mark != null) {
            report.setMarkDigest(DigestMessages.of(mark));
        }
    }

    private static void addState(ReplicaReport.Builder report, HostedReplica replica) {
        ShardMeta meta = replica.meta();
        EngineStats stats = replica.stats();
        report.setAppliedIndex(Math.max(0, replica.appliedIndex()))
                .setKeys(stats.keys())
                .setDataBytes(stats.dataBytes());
        addDigests(report, replica.digests());
        if (meta != null) {
            HostedReplica.Copied copied = replica.copied();
            report.setRangeEpoch(meta.rangeEpoch())
                    .setReplicaEpoch(meta.replicaEpoch())
                    .setFenceOperation(meta.currentOperation())
                    .setLevel(meta.level())
                    .setRevision(meta.revision())
                    .setRange(ShardMapMessages.toMessage(meta.range()))
                    .setSessionBytes(stats.sessionBytes())
                    .setCopiedEpoch(copied.epoch())
                    .setCopyFailure(copied.failure())
                    .setRestoring(meta.frozen());
            if (replica.serving()) {
                report.setLoad(replica.load().report(meta.range()));
            }
            addSummary(report, replica, meta);
        }
    }

    static PointAge ageOf(ArchivedPoint point, long shardTimeMillis, long wallTimeMillis) {
        long ageMillis = ExpiryTime.age(
                shardTimeMillis - point.getShardTimeMillis(), wallTimeMillis - point.getWallTimeMillis());
        return PointAge.newBuilder()
                .setAgeMillis(ageMillis)
                .setLimitMillis(point.getAgeLimitMillis())
                .build();
    }

    /** Read after the meta: a report that has a fence or a range epoch also has a split that was applied before. */
    private static void addSummary(ReplicaReport.Builder report, HostedReplica replica, ShardMeta meta) {
        try {
            ShardSummary summary = replica.reader().summary();
            ReplicaReport keyspaces = replica.keyspaces()
                    .report(
                            summary.keyspaces(),
                            meta,
                            new Token(report.getLoad().getMedianToken()));
            long nativeKeys = report.getKeys();
            report.mergeFrom(keyspaces).setKeys(nativeKeys + keyspaces.getKeys());
            ControlRecord control = summary.control();
            report.setHistory((replica.serving()
                            ? HistoryPins.report(control, replica.shardTimeMillis())
                            : ShardHistory.newBuilder())
                    .setBytes(summary.counts().historyBytes())
                    .setFeedBytes(replica.reader().feedBytes()));
            if (control.hasArchived()) {
                report.setNewestPoint(ageOf(
                        control.getArchived(),
                        replica.shardTimeMillis(),
                        replica.wallClock().millis()));
            }
            if (control.hasSplit()) {
                report.getSplitBuilder()
                        .setRequest(control.getSplit().getRequest())
                        .setOperation(control.getSplit().getOperation())
                        .setPurging(control.getSplit().getPurging());
            }
        } catch (EngineClosedException e) {
            report.clearRangeEpoch().clearReplicaEpoch().clearFenceOperation().clearRange();
        }
    }
}
