package io.ringkv.etcd.snapshot;

import com.google.protobuf.ByteString;
import io.ringkv.common.limit.Limits;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The keys that the last revision of an import's source has deleted.
 *
 * <p>Invariant: a watch from the imported revision gets all its events, or is cancelled as compacted. So an import that
 * cannot carry all deletions begins at the next revision, which has no events.
 */
public final class LastDeletions {
    /** They travel in one log entry, and are stored in one record. */
    private static final int BYTES_MAX = 1 << 20;

    private static final int BYTES_PER_KEY = 16;

    private final List<ByteString> keys = new ArrayList<>();
    private long bytes;
    private boolean isComplete = true;

    /** For a revision whose events the source no longer has. */
    public static LastDeletions unknown() {
        LastDeletions deletions = new LastDeletions();
        deletions.isComplete = false;
        return deletions;
    }

    public void add(ByteString key) {
        bytes += BYTES_PER_KEY + key.size();
        isComplete &= bytes <= BYTES_MAX && !key.isEmpty() && key.size() <= Limits.MAX_KEY_BYTES;
        if (isComplete) {
            keys.add(key);
        }
    }

    /** Returns all keys, unless they are unknown or too large for one log entry. */
    public Optional<List<ByteString>> keys() {
        return isComplete ? Optional.of(List.copyOf(keys)) : Optional.empty();
    }
}
