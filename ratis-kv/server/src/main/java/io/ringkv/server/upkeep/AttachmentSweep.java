package io.ringkv.server.upkeep;

import io.ringkv.common.limit.Limits;
import io.ringkv.store.query.ExpiryQueries;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Walks through a shard's index by lease in pages: once at the start, and once more after each request. */
final class AttachmentSweep {
    private boolean isRequested = true;

    /** The last entry of the sweep in progress; null if there is none. */
    private byte @Nullable [] position;

    /** A sweep in progress is finished first, so that frequent requests cannot keep it from the last entries. */
    void request() {
        isRequested = true;
    }

    /** Returns the next entries; none if no sweep is due. */
    List<byte[]> nextPage(LedShard shard) {
        if (position == null && isRequested) {
            position = new byte[0];
            isRequested = false;
        }
        byte[] after = position;
        if (after == null) {
            return List.of();
        }
        List<byte[]> page = shard.reader().query(view -> ExpiryQueries.attachments(view, after));
        position = page.size() < Limits.MAX_GET_KEYS ? null : page.get(page.size() - 1);
        return page;
    }
}
