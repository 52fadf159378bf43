package io.ringkv.mirror;

import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.Entry;
import java.util.function.Consumer;

/** The present leases of a source, and its keys at one revision. */
public final class SourceCopy implements KeyspaceCopy.Source {
    private final MirrorSource source;
    private final long revision;
    private final boolean allowsWrites;

    /** @param allowsWrites whether the source may change while it is read */
    public SourceCopy(MirrorSource source, long revision, boolean allowsWrites) {
        this.source = source;
        this.revision = revision;
        this.allowsWrites = allowsWrites;
    }

    @Override
    public void read(Consumer<Entry> entries) {
        source.leases(id -> false).forEach(entries);
        long unleased = countUnleased(revision, entries);
        long now = allowsWrites ? revision : source.head().revision();
        // Leases go on expiring after their holders have stopped, and will do the same in the copy.
        if (now != revision) {
            requireUnchanged(unleased == countUnleased(now, key -> requireUnchanged(key.getModRevision() <= revision)));
        }
    }

    private long countUnleased(long at, Consumer<Entry> keys) {
        long[] unleased = {0};
        source.readKeys(at, keys.andThen(key -> unleased[0] += key.getLease().isEmpty() ? 1 : 0));
        return unleased[0];
    }

    private void requireUnchanged(boolean isUnchanged) {
        if (!isUnchanged) {
            throw RingKvException.builder(ErrorCode.CONDITION_FAILED)
                    .sentence("Keys were written in etcd after revision " + revision
                            + ", so the copy lacks them and was not opened")
                    .advice(
                            "Stop etcd's writers and import again, use ringkv keyspace mirror, or add --allow-writes for a rehearsal")
                    .build();
        }
    }
}
