package io.ringkv.etcd.keyspace;

import com.google.protobuf.ByteString;
import io.ringkv.common.wire.KeyFilter;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceChange;
import java.util.List;

/** Receives the changes of a span from a {@link WatchHub}, in order. Only a revision with a sweep may come in parts. */
public abstract class Subscriber {
    protected final KeySpan span;
    protected final boolean wantsPrevKv;

    /**
     * The subscriber has accepted its changes up to this revision. While it is synced, the position of the hub counts
     * if that is higher.
     */
    long after;

    /** If not empty, it has also accepted the changes of the next revision up to this swept key. */
    ByteString sweptFrom = ByteString.EMPTY;

    /** Creates a subscriber for the changes after a revision, which the keyspace must have reached. */
    protected Subscriber(KeySpan span, boolean wantsPrevKv, long after) {
        this.span = span;
        this.wantsPrevKv = wantsPrevKv;
        this.after = after;
    }

    /** Whether the subscriber can accept changes now. If not, the hub pauses it. */
    protected abstract boolean isReady();

    /** Takes all its changes up to a revision, or returns false to get them again later. */
    protected abstract boolean accept(List<KeyspaceChange> changes, long through);

    /**
     * Like {@link #accept}, for a part of a revision. {@link #accept} gets the last part. A subscriber that
     * {@linkplain #takesParts takes no parts} learns from this call that the revision is too large, and must leave the
     * hub.
     */
    protected boolean acceptPart(List<KeyspaceChange> changes, long revision) {
        return accept(changes, revision);
    }

    /**
     * Whether the subscriber may get this revision in parts. Otherwise the hub collects them, up to
     * {@link #revisionBytesMax}.
     */
    protected boolean takesParts(long revision) {
        return true;
    }

    /** The most memory that the collected parts of one revision may take. */
    protected long revisionBytesMax() {
        return 0;
    }

    /** Called when it begins or ceases to follow the hub's shared poll. It must not call the hub. */
    protected void syncChanged(boolean isSynced) {}

    /** Called when the changes could not be read. The hub tries again unless the subscriber is removed. */
    protected abstract void failed(Throwable failure);

    /** Returns a filter for the index of the hub. It matches every key of the span, and may match more. */
    KeyFilter filter() {
        ByteString start = span.getStart();
        ByteString end = span.getEnd();
        int common = 0;
        while (!end.equals(KeyspaceMessages.ZERO)
                && common < Math.min(start.size(), end.size())
                && start.byteAt(common) == end.byteAt(common)) {
            common++;
        }
        return end.isEmpty() ? new KeyFilter(start, false) : new KeyFilter(start.substring(0, common), true);
    }
}
