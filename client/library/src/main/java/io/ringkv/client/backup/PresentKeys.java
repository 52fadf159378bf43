package io.ringkv.client.backup;

import com.google.common.collect.AbstractIterator;
import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.ScanOp;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys with which a {@link PrefixRestore} compares its backup. The values that a restore replaces may exceed
 * what the shards keep for a cut, so a scan can continue at a later one. Not thread-safe.
 *
 * <p>Invariant: a scan passes each key at most once and in order, as it was at one of the cuts.
 */
final class PresentKeys implements AutoCloseable {
    private final Shards shards;
    private final Duration timeout;
    private final boolean needsOneCut;
    private Cut cut;

    /** @param needsOneCut whether to fail with HISTORY_GONE rather than take a later cut */
    PresentKeys(Shards shards, Duration timeout, boolean needsOneCut) {
        this.shards = shards;
        this.timeout = timeout;
        this.needsOneCut = needsOneCut;
        this.cut = Cut.take(shards, timeout);
    }

    /** The cut that is being read. */
    Cut cut() {
        return cut;
    }

    Iterator<Entry> scan(List<TokenRange> ranges, ByteString prefix) {
        return new AbstractIterator<>() {
            private final ScanOp.Builder bounds = ScanOp.newBuilder().setPrefix(prefix);
            private @Nullable Iterator<Entry> rest;

            @Override
            protected @Nullable Entry computeNext() {
                try {
                    return advance();
                } catch (RingKvException e) {
                    if (needsOneCut || e.code() != ErrorCode.HISTORY_GONE) {
                        throw e;
                    }
                    cut.close();
                    cut = Cut.take(shards, timeout);
                    rest = null;
                    return advance();
                }
            }

            private @Nullable Entry advance() {
                if (rest == null) {
                    rest = cut.scan(ranges, bounds);
                }
                if (!rest.hasNext()) {
                    return endOfData();
                }
                Entry entry = rest.next();
                bounds.setStart(entry.getKey().concat(KeyspaceMessages.ZERO));
                return entry;
            }
        };
    }

    @Override
    public void close() {
        cut.close();
    }
}
