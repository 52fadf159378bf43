package io.ringkv.raft.workaround;

import io.ringkv.common.time.NanoClock;
import io.ringkv.raft.LogPosition;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a leader from replacing entries that this member knows to be committed. Raft rules such a leader out, unless a
 * voter was restored from an older copy of its disk. Ratis would truncate the entries without notice, because it
 * forgets its commit index in a restart (Ratis: {@code SegmentedRaftLog#appendImpl}).
 *
 * <p>Invariant: a request that contradicts the committed log never reaches Ratis, and neither does any later one. No
 * request of a correct leader is a contradiction, since that leader has every entry committed up to its term.
 *
 * <p>Thread-safe. A request that only extends the log takes no lock and reads no entry.
 */
public final class CommittedLogGuard {
    /**
     * A leader's contradiction of the committed log.
     *
     * @param committed the index up to which this member knows its log to be committed
     * @param evidence what the leader sent, as a clause
     */
    public record Conflict(long committed, String evidence) {}

    /** A single delayed request proves nothing. A refusal ends its call, so the next requests are new ones. */
    static final int DOUBTS_MIN = 3;

    static final long DOUBT_NANOS_MIN = TimeUnit.SECONDS.toNanos(2);

    private static final String REFUSAL = "the leader's log lacks entries that are committed on this member";

    /** One leader in one term. A restored voter may elect a second leader in a term that it has forgotten. */
    private static final class Leadership {
        final ByteString leader;
        final long term;

        /** An entry of this term that was committed before the leader was heard; null once it has confirmed that. */
        volatile @Nullable LogPosition unconfirmed;

        int doubts;
        long firstDoubtNanos;

        Leadership(ByteString leader, long term, @Nullable LogPosition committed) {
            this.leader = leader;
            this.term = term;
            this.unconfirmed = committed != null && committed.term() == term ? committed : null;
        }
    }

    /** The member whose log is guarded. */
    public interface Member {

        /** The present term; 0 when it cannot be asked. */
        long term();

        /** The committed part of its log; null while it is being opened, or closed. */
        @Nullable
        CommittedLog committedLog();

        /** The leader contradicts the committed log; the group must be closed. Called repeatedly. Must be short. */
        void onConflict(Conflict conflict);
    }

    private final Member member;
    private final LongSupplier recordedCommit;
    private final NanoClock clock;
    private volatile @Nullable Leadership leadership;
    private volatile @Nullable Conflict conflict;

    /** @param recordedCommit the commit index that survives restarts */
    CommittedLogGuard(Member member, LongSupplier recordedCommit, NanoClock clock) {
        this.member = member;
        this.recordedCommit = recordedCommit;
        this.clock = clock;
    }

    /** Why a message of another member must not reach Ratis; null if it may. */
    @Nullable
    String refusalOf(Object message) {
        boolean refused = conflict != null || contradicts(message);
        Conflict found = conflict;
        if (found != null) {
            // Repeated, because the owner may be too busy to close the group.
            member.onConflict(found);
        }
        return refused ? REFUSAL : null;
    }

    private boolean contradicts(Object message) {
        CommittedLog log = member.committedLog();
        if (log == null) {
            return false;
        }
        // Read before the term, which is then at least the one in which this index was committed.
        long committed = Math.max(recordedCommit.getAsLong(), log.commitIndex());
        if (committed < 0) {
            return false;
        }
        if (message instanceof AppendEntriesRequestProto request && request.getLeaderTerm() >= member.term()) {
            Leadership sender =
                    leadership(request.getServerRequest().getRequestorId(), request.getLeaderTerm(), log, committed);
            return replacesEntries(request, sender, log, committed) || forgotCommit(request, sender);
        }
        if (message instanceof InstallSnapshotRequestProto request && request.getLeaderTerm() >= member.term()) {
            Leadership sender =
                    leadership(request.getServerRequest().getRequestorId(), request.getLeaderTerm(), log, committed);
            LogPosition last = log.position(committed);
            return last != null && replacesLog(request, sender, last);
        }
        return false;
    }

    private Leadership leadership(ByteString leader, long term, CommittedLog log, long committed) {
        Leadership known = leadership;
        if (known == null || known.term != term || !known.leader.equals(leader)) {
            known = new Leadership(leader, term, log.position(committed));
            leadership = known;
        }
        return known;
    }

    private boolean replacesEntries(
            AppendEntriesRequestProto request, Leadership sender, CommittedLog log, long committed) {
        if (request.getEntriesCount() == 0 || request.getEntries(0).getIndex() > committed) {
            return false;
        }
        LogPosition last = log.position(committed);
        for (LogEntryProto sent : request.getEntriesList()) {
            LogEntryProto own = sent.getIndex() <= committed ? log.entry(sent.getIndex()) : null;
            if ((own != null && !isSame(own, sent))
                    || (last != null && excludes(last, sent.getTerm(), sent.getIndex()))) {
                return found(
                        sender,
                        committed,
                        "the leader of term " + sender.term + " has a different entry " + sent.getIndex());
            }
        }
        return false;
    }

    /** Equal terms are not enough, because a term may have had two leaders. */
    private static boolean isSame(LogEntryProto own, LogEntryProto sent) {
        return own.getTerm() == sent.getTerm()
                && own.getLogEntryBodyCase() == sent.getLogEntryBodyCase()
                && own.getStateMachineLogEntry()
                        .getLogData()
                        .equals(sent.getStateMachineLogEntry().getLogData());
    }

    /** Whether no log can hold both entries, given that terms never decrease along a log. */
    private static boolean excludes(LogPosition last, long term, long index) {
        return (index <= last.index() && term > last.term()) || (index >= last.index() && term < last.term());
    }

    /** Only the leader of a term commits entries of that term, so it cannot be behind this member on one of them. */
    private boolean forgotCommit(AppendEntriesRequestProto request, Leadership sender) {
        LogPosition unconfirmed = sender.unconfirmed;
        if (unconfirmed == null) {
            return false;
        }
        // Not the field leaderCommit, which is capped at the entries of the request.
        for (CommitInfoProto info : request.getCommitInfosList()) {
            if (info.getServer().getId().equals(sender.leader)) {
                if (info.getCommitIndex() < unconfirmed.index()) {
                    return doubt(
                            sender,
                            unconfirmed.index(),
                            "a second leader of term " + sender.term + " has committed only up to entry "
                                    + info.getCommitIndex());
                }
                sender.unconfirmed = null;
            }
        }
        return false;
    }

    private boolean replacesLog(InstallSnapshotRequestProto request, Leadership sender, LogPosition last) {
        TermIndexProto end = request.getSnapshotChunk().getTermIndex();
        String evidence = "the leader of term " + sender.term + " sends a snapshot of a different log";
        if (request.hasSnapshotChunk() && excludes(last, end.getTerm(), end.getIndex())) {
            return found(sender, last.index(), evidence);
        }
        // A leader begins its term with a configuration entry, so its latest one is of its own term (Ratis:
        // LeaderStateImpl#start). A leader of the first release may mix term and configuration while it steps down.
        return request.hasLastRaftConfigurationLogEntryProto()
                && excludes(
                        last,
                        sender.term,
                        request.getLastRaftConfigurationLogEntryProto().getIndex())
                && doubt(sender, last.index(), evidence);
    }

    /** Refuses a request that may only be outdated, and takes it as a conflict when the leader keeps repeating it. */
    private synchronized boolean doubt(Leadership sender, long committed, String evidence) {
        long now = clock.nanos();
        if (sender.doubts++ == 0) {
            sender.firstDoubtNanos = now;
        }
        if (sender.doubts >= DOUBTS_MIN && now - sender.firstDoubtNanos >= DOUBT_NANOS_MIN) {
            return found(sender, committed, evidence);
        }
        return true;
    }

    private synchronized boolean found(Leadership sender, long committed, String evidence) {
        // If the sender was deposed during the check, the evidence may be a snapshot of its successor's log.
        if (conflict == null && member.term() <= sender.term) {
            conflict = new Conflict(committed, evidence);
        }
        return true;
    }
}
