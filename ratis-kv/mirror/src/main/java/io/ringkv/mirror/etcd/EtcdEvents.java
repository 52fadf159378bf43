package io.ringkv.mirror.etcd;

import com.google.common.primitives.Longs;
import com.ibm.etcd.api.Event;
import com.ibm.etcd.api.MaintenanceGrpc;
import com.ibm.etcd.api.StatusRequest;
import com.ibm.etcd.api.StatusResponse;
import com.ibm.etcd.api.WatchResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.snapshot.LastDeletions;
import io.ringkv.etcd.snapshot.SnapshotHistory;
import io.ringkv.mirror.DivergedException;
import io.ringkv.mirror.RevisionBatch;
import io.ringkv.rpc.MirrorStep;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the revisions of etcd. The methods block.
 *
 * <p>For each 1000 revisions that it sends to a watch, etcd loads everything from there to the present, while its
 * writers wait. So a watch begins only a few revisions back, and older ones come from a snapshot. One feed then stays
 * open from a copy's revision on.
 */
final class EtcdEvents {
    /** What a watch may have to load. */
    private static final long WATCH_BYTES = 4 << 20;

    /** A watch may always begin so far back. */
    private static final long FEW_REVISIONS = 8;

    /** etcd sends so many revisions after loading them once. */
    private static final long ONE_ROUND = 1_000;

    /** How much history a first copy takes from a snapshot. */
    private static final long HISTORY_BYTES = 32 << 20;

    /** etcd sends past events within 100 ms, and nothing if the revision has none left. */
    private static final Duration EVENTS_TIMEOUT = Duration.ofSeconds(5);

    private static final long EVENTS_POLL_MILLIS = 500;

    private final Duration timeout;

    /** It has the events after the batch's last revision that the batch lacks, and perhaps earlier ones. */
    private @Nullable EventFeed feed;

    /**
     * Takes the place of a feed that has fallen behind, once that has reached its start. etcd sends such a watch only
     * one round every 100 ms, so it would never catch up with a faster writer.
     */
    private @Nullable EventFeed successor;

    private RevisionBatch batch = new RevisionBatch(0);
    private boolean isFirstReply;

    EtcdEvents(Duration timeout) {
        this.timeout = timeout;
    }

    /** See {@link io.ringkv.mirror.MirrorSource#historyFrom}. */
    long historyFrom(MemberConnection member, long revision) {
        close();
        long oldest = member.oldestFrom(revision);
        long head = member.header().getRevision();
        long watchable = watchableRevisions(member, head);
        if (head - oldest < watchable) {
            return oldest;
        }
        try {
            EventFeed opened =
                    fromSnapshot(member, head, oldest, snapshot -> snapshot.oldestWithin(oldest, head, HISTORY_BYTES));
            if (opened != null) {
                return use(opened).from();
            } else if (member.canRead(oldest)) {
                return oldest;
            }
        } catch (IOException noSnapshot) {
            // The copy gets less history, and says from which revision on.
        }
        // The other half is for what is written until the watch begins.
        return member.oldestFrom(Math.max(oldest, member.header().getRevision() - watchable / 2));
    }

    /** Nothing reports the sizes of revisions, so this divides the whole database among them. */
    private static long watchableRevisions(MemberConnection member, long head) {
        StatusResponse status;
        try {
            status = member.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
        } catch (StatusRuntimeException e) {
            if (MemberConnection.isDown(e)) {
                throw e;
            }
            return FEW_REVISIONS;
        }
        // Behind a fence, a watch delays no writer, and a download would delay all.
        if (status.getErrorsList().stream().anyMatch(error -> error.contains("CORRUPT"))) {
            return ONE_ROUND;
        }
        long bytesEach = status.getDbSizeInUse() / Math.max(1, head - member.oldestFrom(1));
        return Longs.constrainToRange(WATCH_BYTES / Math.max(1, bytesEach), FEW_REVISIONS, ONE_ROUND);
    }

    /** @param base the source must still have this revision, which is the first one or its predecessor */
    private EventFeed open(MemberConnection member, long from, long base) {
        close();
        long head = member.header().getRevision();
        if (head - from < FEW_REVISIONS || head - from < watchableRevisions(member, head)) {
            return use(new EventFeed(member, from));
        } else if (!member.canRead(base)) {
            throw DivergedException.compacted(base);
        }
        try {
            EventFeed opened = fromSnapshot(member, head, base, snapshot -> from);
            if (opened != null) {
                return use(opened);
            }
        } catch (IOException e) {
            if (head - from >= ONE_ROUND) {
                throw new DivergedException("A watch from revision " + from
                        + " would stall etcd, and a snapshot, which needs"
                        + " the role root and room in " + System.getProperty("java.io.tmpdir") + ", has failed: "
                        + e.getMessage());
            }
        }
        return use(new EventFeed(member, from));
    }

    private interface Start {
        long in(SnapshotHistory snapshot) throws IOException;
    }

    /**
     * Returns null if the snapshot lacks the base. Either etcd has compacted that meanwhile, or this is the etcd port
     * of RingKV, whose snapshots have no history and whose watches read it in pages.
     */
    private static @Nullable EventFeed fromSnapshot(MemberConnection member, long head, long base, Start start)
            throws IOException {
        EventFeed opened = new EventFeed(member, head + 1);
        boolean isComplete = false;
        try {
            isComplete = member.withSnapshot(file -> {
                try (FileChannel channel = FileChannel.open(file)) {
                    SnapshotHistory snapshot = new SnapshotHistory(channel);
                    if (snapshot.compacted() > base) {
                        return false;
                    }
                    opened.prepend(snapshot, start.in(snapshot));
                    return true;
                }
            });
            return isComplete ? opened : null;
        } finally {
            if (!isComplete) {
                opened.close();
            }
        }
    }

    private EventFeed use(EventFeed opened) {
        feed = opened;
        batch = new RevisionBatch(opened.from() - 1);
        isFirstReply = true;
        return opened;
    }

    /** Returns a feed that has the events after this revision. */
    private EventFeed seek(MemberConnection member, long after) {
        if (feed == null || feed.connection != member || after < batch.taken()) {
            return open(member, after + 1, after);
        } else if (successor != null && successor.from() <= after + 1) {
            feed.close();
            feed = successor;
            successor = null;
            batch = new RevisionBatch(after);
        } else if (after > batch.taken()) {
            batch = new RevisionBatch(after);
        }
        return feed;
    }

    /** Leaves a feed open, which collects the later revisions while the caller copies this one. */
    LastDeletions deletionsAt(MemberConnection member, long revision) {
        try {
            LastDeletions deletions = new LastDeletions();
            if (revision > 1) {
                boolean isPrepared =
                        feed != null && feed.connection == member && isFirstReply && feed.from() == revision;
                deletions = readDeletions(
                        isPrepared ? seek(member, revision - 1) : open(member, revision, revision), revision);
            }
            seek(member, revision);
            return deletions;
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    private LastDeletions readDeletions(EventFeed events, long revision) {
        LastDeletions deletions = new LastDeletions();
        boolean isFound = false;
        for (WatchResponse reply = peek(events, EVENTS_TIMEOUT);
                reply != null && !reply.getCanceled();
                reply = peek(events, EVENTS_TIMEOUT)) {
            for (Event event : reply.getEventsList()) {
                if (event.getKv().getModRevision() != revision) {
                    return isFound ? deletions : LastDeletions.unknown();
                }
                isFound = true;
                if (event.getType() == Event.EventType.DELETE) {
                    deletions.add(event.getKv().getKey());
                }
            }
            events.remove();
            if (isFound && !reply.getFragment()) {
                return deletions;
            }
        }
        close();
        return LastDeletions.unknown();
    }

    /** Counts silence only while etcd answers other calls, so that a pause of either side is not mistaken for it. */
    private static @Nullable WatchResponse peek(EventFeed events, Duration patience) {
        for (long waited = 0; waited < patience.toMillis(); waited += EVENTS_POLL_MILLIS) {
            WatchResponse reply = events.peek(EVENTS_POLL_MILLIS);
            if (reply != null || events.isExhausted()) {
                return reply;
            }
            events.connection.header();
        }
        return null;
    }

    List<MirrorStep.Revision> revisions(MemberConnection member, long after, long wanted) {
        try {
            EventFeed events = seek(member, after);
            while (batch.wantsMore(wanted)) {
                WatchResponse reply = peek(events, timeout);
                if (reply == null && events.isExhausted() && events.from() <= after) {
                    events = open(member, after + 1, after);
                } else if (reply != null && reply.getCompactRevision() != 0) {
                    throw DivergedException.compacted(after + 1);
                } else if (reply == null || reply.getCanceled()) {
                    throw Status.UNAVAILABLE
                            .withDescription(
                                    reply != null
                                            ? "it has cancelled the watch: " + reply.getCancelReason()
                                            : events.isExhausted()
                                                    ? System.getProperty("java.io.tmpdir")
                                                            + " has no room for its events"
                                                    : "its watch sends no events")
                            .asRuntimeException();
                } else {
                    events.remove();
                    add(member, reply);
                }
            }
            return batch.take();
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    private void add(MemberConnection member, WatchResponse reply) {
        List<Event> events = reply.getEventsList().stream()
                .dropWhile(event -> event.getKv().getModRevision() <= batch.taken())
                .toList();
        if (events.isEmpty()) {
            return;
        }
        long first = events.get(0).getKv().getModRevision();
        // A watch that catches up may begin at the compacted revision, of which etcd has kept only the puts.
        if (reply.hasHeader()
                && (isFirstReply || reply.getHeader().getRevision() > first)
                && !member.canRead(first - 1)
                && member.canRead(first)) {
            throw DivergedException.compacted(first - 1);
        }
        isFirstReply = false;
        long last = events.get(events.size() - 1).getKv().getModRevision();
        if (successor == null && !reply.getFragment() && reply.getHeader().getRevision() - last >= ONE_ROUND / 2) {
            successor = EventFeed.fromNow(member, EVENTS_TIMEOUT.toMillis());
        }
        for (Event event : events) {
            if (event.getKv().getKey().size() > Limits.MAX_KEY_BYTES
                    || event.getKv().getValue().size() > KeyspaceMessages.LARGEST_REQUEST_BYTES) {
                throw new DivergedException("Revision " + event.getKv().getModRevision()
                        + " has a key or value above the limits of a keyspace");
            }
            batch.add(SnapshotSource.entryOf(event.getKv()));
        }
        if (!reply.getFragment()) {
            batch.endAt(last);
        }
    }

    void close() {
        if (successor != null) {
            successor.close();
            successor = null;
        }
        if (feed != null) {
            feed.close();
            feed = null;
        }
    }
}
