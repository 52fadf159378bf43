package io.ringkv.client.session;

import io.ringkv.common.id.ClientId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.Limits;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The session of this client on one shard. The first write opens it. Until its id is known, every write carries the
 * client id instead, which the shard uses to find or open the session.
 *
 * <p>The <em>generation</em> increases each time the session is lost and has to be reopened. A write that may have
 * reached the shard in one generation must never be sent in another, where it would be applied again.
 *
 * @param <W> the type of the writes that wait for a sequence number
 */
public final class ShardSession<W> {

    /**
     * A shard queues 2 MiB for one client by default, and refuses more. Refused writes would be sent again and again,
     * out of order, and some would time out.
     */
    private static final int LARGE_BYTES_MAX = 3 << 19;

    private final SequenceWindow window = new SequenceWindow();
    private final Set<W> waiting = new LinkedHashSet<>();
    private final Set<W> waitingLarge = new LinkedHashSet<>();
    private final Set<W> shedWrites = new HashSet<>();
    private final ShardId shard;
    private ClientId client;
    private long answerNanos;
    private long largeBytes;
    private int incarnation;
    private int generation;
    private long id;
    private long openingsUnanswered;
    private boolean leftInDoubt;

    ShardSession(ShardId shard, ClientId client, int incarnation) {
        this.shard = shard;
        this.client = client;
        this.incarnation = incarnation;
    }

    /** The shard on which it was opened. */
    public ShardId shard() {
        return shard;
    }

    /** Id of the client by which the shard finds the session. */
    public ClientId client() {
        return client;
    }

    /** Id of the session, 0 if it is not known yet. */
    public long id() {
        return id;
    }

    /** The current generation. */
    public int generation() {
        return generation;
    }

    /** The sequences. */
    public SequenceWindow window() {
        return window;
    }

    /** The shard said which session it used in a generation. */
    public void learned(long sessionId, int ofGeneration) {
        if (ofGeneration == generation && sessionId != 0) {
            id = sessionId;
        }
    }

    /** The shard does not know the session of this generation any more; the next write opens another. */
    public void expired(int ofGeneration) {
        if (ofGeneration == generation) {
            generation++;
            id = 0;
        }
    }

    /**
     * The shard has seen sequence numbers of this generation that this client has not sent: the client was restored
     * from a snapshot of its machine, or cloned. The next write opens a session under another client id. The first 8
     * bytes stay, because servers compare them with the id of the stream.
     */
    public void usedElsewhere(int ofGeneration) {
        if (ofGeneration == generation) {
            client = new ClientId(client.high(), client.low() + 1);
            expired(ofGeneration);
        }
    }

    /** Records the shard's incarnation. A new incarnation has none of the old sessions. */
    void seen(int presentIncarnation) {
        if (presentIncarnation != incarnation) {
            incarnation = presentIncarnation;
            expired(generation);
        }
    }

    /** A write was sent that may open the session. */
    public void openingSent() {
        openingsUnanswered++;
    }

    /** Such a write was answered. */
    public void openingAnswered() {
        openingsUnanswered--;
    }

    /** Records that a write ended with an unknown outcome. */
    public void leaveInDoubt() {
        leftInDoubt = true;
    }

    /**
     * Whether the session can be closed. It cannot while a copy of an opening write may still be in flight, because
     * that copy would reopen the session and be applied again.
     */
    public boolean isClosable() {
        return id != 0 && window.isIdle() && openingsUnanswered == 0 && !leftInDoubt;
    }

    /** The writes that wait for a sequence number. A write may remove itself. */
    public Set<W> waiting() {
        return waiting;
    }

    /** The large writes that wait for earlier ones to complete. Small writes pass them. A write may remove itself. */
    public Set<W> waitingLarge() {
        return waitingLarge;
    }

    /** Counts the bytes of a large write that has got its sequence number, or with a negative number, released it. */
    public void addLargeBytes(int bytes) {
        largeBytes += bytes;
    }

    public boolean hasRoomForLarge() {
        return largeBytes < LARGE_BYTES_MAX;
    }

    /** The writes that waited too long to be sent. Each removes itself when it fails. */
    public Set<W> shedWrites() {
        return shedWrites;
    }

    /** Records the latency of a write, measured from when it got its sequence number. */
    public void answeredAfter(long nanos) {
        answerNanos = nanos;
    }

    /** The latency of the last write; 0 before the first. */
    public long answerNanos() {
        return answerNanos;
    }

    /** Estimates how long the shard needs for all outstanding writes, at one full window per round trip. */
    public long backlogNanos() {
        return answerNanos * (1 + (waiting.size() + waitingLarge.size() + shedWrites.size()) / Limits.SESSION_WINDOW);
    }

    /** Removes and returns the oldest waiting write if a sequence number is free; otherwise null. */
    public @Nullable W pollReady() {
        Set<W> queue = hasRoomForLarge() && !waitingLarge.isEmpty() ? waitingLarge : waiting;
        if (queue.isEmpty() || window.isFull()) {
            return null;
        }
        Iterator<W> oldest = queue.iterator();
        W ready = oldest.next();
        oldest.remove();
        return ready;
    }
}
