package io.ringkv.raft.workaround;

import io.ringkv.raft.storage.AckStateFile;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** A group whose promises {@link RaftRpcInterceptor} keeps: what it has promised, and signs that it has forgotten some of it. Thread-safe. */
final class InterceptedGroup {
    /**
     * So many refusals in a row, for the same missing entry, are no search for the place where two logs part. The leader knows of
     * an acknowledgement that this log does not keep, and never goes below it (Ratis: {@code
     * LogAppenderBase#getNextIndexForInconsistency}). It asks with every heartbeat, some ten times a second.
     */
    private static final int MOST_EQUAL_REFUSALS = 100;

    /**
     * Refusals that are further apart are no such row. Where the connection for entries is dead, and that for heartbeats is not, the
     * leader takes what it has sent for received, and is refused once in three seconds: what it goes by is gone, not what is here.
     */
    private static final long ROW_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * So many requests for a vote in a row, and nothing from a leader between them: there is none. A candidate asks about once
     * per election timeout, a leader is heard several times in one.
     */
    private static final int MOST_REQUESTS_WITHOUT_LEADER = 4;

    private static final int NEVER = -1;

    final AckStateFile file;
    final RaftRpcInterceptor.Member member;
    /** Whether it had nothing of the group but the list of its first voters when it was opened. */
    final boolean isBeginning;
    /** The log was seen to reach so far. */
    volatile long seenEnd = -1;

    // Seldom written by two network threads at a time; a refusal that is not counted then comes again.
    private long refusedAt = NEVER;
    private long refusedNanos;
    private int refusals;
    private final AtomicInteger requestsWithoutLeader = new AtomicInteger();
    /** Held while a request that binds the member is taken in. Heartbeats bind nobody, and must not wait behind entries. */
    final ReentrantLock binding = new ReentrantLock();

    InterceptedGroup(AckStateFile file, RaftRpcInterceptor.Member member, boolean isBeginning) {
        this.file = file;
        this.member = member;
        this.isBeginning = isBeginning;
    }

    /** It has taken an entry. A heartbeat that succeeds is no such sign: it may name no entry. */
    void takes() {
        refusedAt = NEVER;
    }

    void refusesAt(long nextIndex) {
        long now = System.nanoTime();
        refusals = nextIndex == refusedAt && now - refusedNanos < ROW_NANOS ? refusals + 1 : 1;
        refusedAt = nextIndex;
        refusedNanos = now;
        if (refusals == MOST_EQUAL_REFUSALS) {
            member.hasForgotten("its leader knows of entries from " + nextIndex + " on that it acknowledged");
        }
    }

    void isAskedBy(ByteString candidate) {
        if (requestsWithoutLeader.incrementAndGet() >= MOST_REQUESTS_WITHOUT_LEADER) {
            requestsWithoutLeader.set(0);
            member.isNeededBy(RaftPeerId.valueOf(candidate));
        }
    }

    void isLed() {
        requestsWithoutLeader.set(0);
        member.isLed();
    }

    void hears(long committed) {
        if (committed <= seenEnd) {
            return;
        }
        long end = member.end();
        if (end == RaftRpcInterceptor.Member.UNKNOWN) {
            // Its group is being opened. The leader will say it again.
            return;
        }
        seenEnd = Math.max(end, committed);
        if (end < committed) {
            member.hasForgotten("its log ends at " + end + ", but its leader knows that it held entries up to "
                    + committed + " as committed");
        }
    }
}
