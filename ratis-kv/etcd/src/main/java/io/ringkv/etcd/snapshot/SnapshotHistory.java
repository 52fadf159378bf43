package io.ringkv.etcd.snapshot;

import com.ibm.etcd.api.Event;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.WatchResponse;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.function.Consumer;

/** Reads the events of past revisions from a snapshot of etcd, in the form in which a watch sends them. */
public final class SnapshotHistory {
    private static final int REPLY_BYTES = 64 << 10;

    private final BoltReader file;
    private long compacted;

    /** Checks the file's hash. The caller closes the channel. */
    public SnapshotHistory(FileChannel channel) throws IOException {
        file = new BoltReader(channel);
        file.forEach(
                EtcdSchema.META,
                (key, value, position) -> compacted = Math.max(compacted, SnapshotReader.compactionOf(key, value)));
    }

    /** The file has all events after this revision. */
    public long compacted() {
        return compacted;
    }

    /** The oldest of these revisions whose successors take at most so many bytes together. */
    public long oldestWithin(long from, long through, long bytes) throws IOException {
        long[] later = {0};
        forEach(from + 1, through, (revision, key, value) -> later[0] += value.length);
        long[] oldest = {from};
        if (later[0] > bytes) {
            forEach(from + 1, through, (revision, key, value) -> {
                if (later[0] > bytes) {
                    oldest[0] = revision;
                }
                later[0] -= value.length;
            });
        }
        return oldest[0];
    }

    /** The replies have no header. One that ends within a revision is marked as a fragment. */
    public void read(long from, long through, Consumer<WatchResponse> replies) throws IOException {
        WatchResponse.Builder reply = WatchResponse.newBuilder();
        long[] bytes = {0};
        forEach(from, through, (revision, key, value) -> {
            if (bytes[0] >= REPLY_BYTES) {
                long last = reply.getEvents(reply.getEventsCount() - 1).getKv().getModRevision();
                replies.accept(reply.setFragment(last == revision).build());
                reply.clear();
                bytes[0] = 0;
            }
            reply.addEvents(Event.newBuilder()
                    .setType(SnapshotReader.isTombstone(key) ? Event.EventType.DELETE : Event.EventType.PUT)
                    .setKv(KeyValue.newBuilder().mergeFrom(value).setModRevision(revision))
                    .build());
            bytes[0] += value.length;
        });
        if (bytes[0] > 0) {
            replies.accept(reply.build());
        }
    }

    private interface Changes {
        void visit(long revision, byte[] key, byte[] value) throws IOException;
    }

    /** A record without a value is no change, and only sets the revision. */
    private void forEach(long from, long through, Changes changes) throws IOException {
        file.forEach(EtcdSchema.KEYS, (key, value, position) -> {
            long revision = SnapshotReader.revisionOf(key);
            if (revision >= from && revision <= through && value.length > 0) {
                changes.visit(revision, key, value);
            }
        });
    }
}
