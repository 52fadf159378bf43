package io.ringkv.raft.replication;

import io.ringkv.raft.proto.AppendAck;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.jspecify.annotations.Nullable;

/** The leader's side of one follower of one group while it is on a stream. Confined to the replicator's loop. */
final class StreamedFollower implements PeerStream.Follower {
    /**
     * The most bytes of an entry, and roughly of a request. Heartbeats of all groups wait behind it; a larger entry
     * goes to the Raft port, where heartbeats have a connection of their own.
     */
    static final int ENTRY_BYTES_MAX = 256 * 1024;

    /** With the bound on a stream's bytes, this keeps the follower's log queue from filling and blocking its loop. */
    private static final int UNACKNOWLEDGED_ENTRIES_MAX = 1_024;

    /**
     * At this interval, a request carries the commit indexes of all members, by which a replica notices that it lost
     * entries.
     */
    private static final long COMMIT_INFOS_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

    /**
     * Timers send no further heartbeat, or batch of entries, while so many are unanswered. They would otherwise add to
     * the backlog of an overloaded follower for as long as it is slower than they are, and delay its own heartbeats by
     * seconds. With two, a round trip of twice their interval does not slow them.
     */
    static final int UNANSWERED_MAX = 2;

    /** Entries that were sent in one request. */
    private record Request(long lastIndex, int bytes, long sentNanos) {}

    /** Something that is done for a follower and may fail. */
    @FunctionalInterface
    interface Step {
        void run() throws IOException;
    }

    final SwitchingAppender appender;
    final PeerStream stream;
    final long sequence;
    final AckTime ackTime = new AckTime();

    /** Set before other threads can see this object. */
    long joinedNanos;

    private final LongSupplier announcedCommit;
    private final Consumer<String> onFallBack;
    private final FollowerInfo info;
    private final Deque<Request> unacknowledged = new ArrayDeque<>();
    private @Nullable RaftRpcRequestProto header;
    private long commitInfosNanos;
    private int unansweredHeartbeats;
    private long next;
    private long sentNanos;
    private long answeredNanos;

    /**
     * @param announcedCommit the commit index that the followers of the group are told
     * @param onFallBack returns the follower to Ratis' transport, for the given reason
     */
    StreamedFollower(
            SwitchingAppender appender,
            PeerStream stream,
            long sequence,
            long now,
            LongSupplier announcedCommit,
            Consumer<String> onFallBack) {
        this.appender = appender;
        this.announcedCommit = announcedCommit;
        this.onFallBack = onFallBack;
        this.stream = stream;
        this.sequence = sequence;
        this.joinedNanos = now;
        this.info = appender.getFollower();
        this.next = info.getMatchIndex() + 1;
        this.sentNanos = now;
        this.answeredNanos = now;
    }

    /**
     * Sends the entries below an index.
     *
     * @throws IOException if the follower must leave the stream
     */
    void sendEntries(long end, long now) throws IOException {
        while (next < end) {
            if (end - info.getMatchIndex() > UNACKNOWLEDGED_ENTRIES_MAX || stream.isFull()) {
                throw new IOException("too much is unacknowledged");
            }
            List<LogEntryProto> entries = new ArrayList<>(1);
            int bytes = 0;
            while (next + entries.size() < end && bytes < ENTRY_BYTES_MAX) {
                LogEntryProto entry = appender.getRaftLog().get(next + entries.size());
                // An entry of this term also proves that no later leader has rewritten the log meanwhile.
                if (entry == null || entry.getTerm() != appender.term()) {
                    throw new IOException("the log has no entry of this term at " + (next + entries.size()));
                }
                if (entry.getSerializedSize() > ENTRY_BYTES_MAX) {
                    throw new IOException("a large entry");
                }
                bytes += entry.getSerializedSize();
                entries.add(entry);
            }
            send(entries, now);
            next += entries.size();
            unacknowledged.add(new Request(next - 1, bytes, now));
            stream.countUnacknowledged(bytes);
            info.updateNextIndex(next);
        }
    }

    /** Like {@link #sendEntries}, for entries that can wait. */
    void sendBatch(long end, long now) throws IOException {
        if (unacknowledged.size() < UNANSWERED_MAX) {
            sendEntries(end, now);
        }
    }

    /** Sends a heartbeat unless a request went out within this time, or too many heartbeats are unanswered. */
    void sendHeartbeat(long quietNanos, long now) {
        if (now - sentNanos >= quietNanos && unansweredHeartbeats < UNANSWERED_MAX) {
            send(List.of(), now);
            unansweredHeartbeats++;
        }
    }

    /** The stream is ordered, so every request may name the last entry that was sent as its predecessor. */
    private void send(List<LogEntryProto> entries, long now) {
        long term = appender.term();
        long commit = Math.min(announcedCommit.getAsLong(), next - 1 + entries.size());
        // Checked after the commit index was read: a later leader's commit index says nothing about this term's
        // entries.
        if (appender.getServer().getInfo().getCurrentTerm() != term) {
            throw new IllegalStateException("the term is over");
        }
        AppendEntriesRequestProto.Builder request;
        if (header == null || now - commitInfosNanos >= COMMIT_INFOS_NANOS) {
            request = appender.getLeaderState().newAppendEntriesRequestProto(info, List.of(), null, 0).toBuilder();
            header = request.getServerRequest();
            commitInfosNanos = now;
        } else {
            request = AppendEntriesRequestProto.newBuilder().setServerRequest(header);
        }
        stream.send(
                sequence,
                request.setLeaderTerm(term)
                        .setPreviousLog(
                                TermIndexProto.newBuilder().setTerm(term).setIndex(next - 1))
                        .addAllEntries(entries)
                        .setLeaderCommit(commit)
                        .build());
        sentNanos = now;
        info.updateLastRpcSendTime(entries.isEmpty());
    }

    /** Runs a step, and lets the follower fall back if it fails. Returns whether it succeeded. */
    boolean attempt(Step step) {
        try {
            step.run();
            return true;
        } catch (IOException | RuntimeException e) {
            fallBack(e.toString());
            return false;
        }
    }

    @Override
    public void fallBack(String reason) {
        onFallBack.accept(reason);
    }

    @Override
    public void onAck(AppendAck ack, long now) {
        attempt(() -> acknowledged(ack, now));
    }

    private void acknowledged(AppendAck ack, long now) {
        long match = ack.getMatchIndex();
        if (match >= next) {
            throw new IllegalStateException("entry " + match + " was acknowledged but not sent");
        }
        if (match < 0) {
            unansweredHeartbeats--;
        }
        answeredNanos = now;
        info.updateLastRpcResponseTime();
        while (!unacknowledged.isEmpty() && unacknowledged.getFirst().lastIndex() <= match) {
            Request request = unacknowledged.removeFirst();
            stream.countUnacknowledged(-request.bytes());
            ackTime.acknowledged(request.sentNanos(), now);
        }
        if (info.updateMatchIndex(match)) {
            appender.getLeaderState().onFollowerSuccessAppendEntries(info);
        }
        appender.getLeaderState().onFollowerCommitIndex(info, ack.getCommitIndex());
    }

    /** How long the oldest unacknowledged entry has been waiting; 0 if there is none. */
    long ackWaitNanos(long now) {
        return unacknowledged.isEmpty() ? 0 : now - unacknowledged.getFirst().sentNanos();
    }

    @Override
    public long stalledNanos(long now) {
        return Math.max(now - answeredNanos, ackWaitNanos(now));
    }

    /** Whether the follower lacks entries below this index, or does not know that they are committed. */
    boolean isBehind(long end) {
        return info.getMatchIndex() < end - 1 || info.getCommitIndex() < end - 1;
    }

    /** Whether only a heartbeat can tell the follower that its last entries are committed. */
    boolean awaitsCommit() {
        return unacknowledged.isEmpty() && info.getCommitIndex() < Math.min(next - 1, announcedCommit.getAsLong());
    }

    void leaveStream() {
        stream.followers.remove(sequence);
        unacknowledged.forEach(request -> stream.countUnacknowledged(-request.bytes()));
        unacknowledged.clear();
    }
}
