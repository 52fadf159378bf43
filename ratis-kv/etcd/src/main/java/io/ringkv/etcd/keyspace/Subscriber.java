package io.ringkv.etcd.keyspace;

import com.google.protobuf.ByteString;
import io.ringkv.common.wire.KeyFilter;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceChange;
import java.util.List;

/** Receives the changes of a span from a {@link WatchHub}, in order and in whole revisions. */
public abstract class Subscriber {
    protected final KeySpan span;
    protected final boolean wantsPrevKv;

    /** It has all its changes up to this revision, and while it is live also up to the feed's. */
    long after;

    /** Starts after a revision that the keyspace has reached. */
    protected Subscriber(KeySpan span, boolean wantsPrevKv, long after) {
        this.span = span;
        this.wantsPrevKv = wantsPrevKv;
        this.after = after;
    }

    /** Whether it can take changes now. */
    protected abstract boolean isReady();

    /** Takes all its changes up to a revision, or returns false to get them again later. */
    protected abstract boolean accept(List<KeyspaceChange> changes, long through);

    /** Learns that its changes could not be read. The feed tries again unless the subscriber is removed. */
    protected abstract void failed(Throwable failure);

    /** Matches at least the keys of the span. */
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
