package io.ringkv.store.query;

import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.history.HistoryKeys;
import io.ringkv.shard.history.OldVersion;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the keys that have a current record or an old version, and finds the record that each had at a
 * revision.
 */
final class KeysAtRevision {
    /** Beyond this many versions of one key, a new cursor is cheaper than stepping. */
    private static final int STEPS_BEFORE_SEEK = 4;

    private final ShardView view;
    private final boolean reverse;
    private final byte[] versionsStart;
    private final byte[] versionsEnd;
    private final StoreCursor current;
    private StoreCursor versions;
    private byte @Nullable [] currentKey;
    private byte @Nullable [] versionKey;
    private long bytesRead;

    /** Iterates up to, and without, {@code end}; to the last key if that is null. */
    KeysAtRevision(ShardView view, byte[] start, byte @Nullable [] end, boolean reverse) {
        this.reverse = reverse;
        this.versionsStart = HistoryKeys.version(start, Long.MAX_VALUE);
        this.view = view;
        this.versionsEnd =
                end == null ? new byte[] {InternalKey.HISTORY + 1} : HistoryKeys.version(end, Long.MAX_VALUE);
        this.current = cursor(InternalKey.data(start), end == null ? InternalKey.dataEnd() : InternalKey.data(end));
        this.versions = cursor(versionsStart, versionsEnd);
        nextCurrent();
        nextVersion();
        bytesRead = 0;
    }

    private StoreCursor cursor(byte[] from, byte[] end) {
        return reverse ? view.reverseCursor(from, end) : view.cursor(from, end);
    }

    /** The next key; null at the end. */
    byte @Nullable [] peek() {
        return currentKey == null
                        || (versionKey != null && (Arrays.compareUnsigned(versionKey, currentKey) < 0) != reverse)
                ? versionKey
                : currentKey;
    }

    /** Moves past the key from {@link #peek}, and returns its record at the revision; null if it was absent. */
    byte @Nullable [] take(byte[] key, long revision) {
        byte[] found = null;
        if (Arrays.equals(key, currentKey)) {
            found = DataRecord.modRevisionOf(current.record()) <= revision ? current.record() : null;
            nextCurrent();
        }
        if (reverse) {
            return takeOldestFirst(key, revision, found);
        }
        if (found == null) {
            skipVersions(key, revision);
            if (Arrays.equals(key, versionKey)) {
                OldVersion newest = OldVersion.parse(versions.record());
                found = newest.replacedAt() > revision ? newest.record() : null;
            }
        }
        skipVersions(key, 0);
        return found;
    }

    /** In reverse, the cursor meets the versions of a key from the oldest on. */
    private byte @Nullable [] takeOldestFirst(byte[] key, long revision, byte @Nullable [] unchanged) {
        byte[] found = unchanged;
        for (int step = 0; Arrays.equals(key, versionKey); step++) {
            StoreCursor candidate = versions;
            if (step == STEPS_BEFORE_SEEK) {
                StoreCursor newest = view.cursor(HistoryKeys.version(key, revision), HistoryKeys.version(key, 0));
                candidate = newest.next() ? newest : candidate;
                versions = cursor(versionsStart, HistoryKeys.version(key, Long.MAX_VALUE));
            }
            OldVersion old = OldVersion.parse(candidate.record());
            if (DataRecord.modRevisionOf(old.record()) <= revision && old.replacedAt() > revision) {
                found = old.record();
            }
            nextVersion();
        }
        return found;
    }

    long bytesRead() {
        return bytesRead;
    }

    /** Skips the key's versions that are newer than this revision. */
    private void skipVersions(byte[] key, long modRevision) {
        if (!Arrays.equals(key, versionKey)) {
            return;
        }
        byte[] target = HistoryKeys.version(key, modRevision);
        for (int step = 0; versionKey != null && Arrays.compareUnsigned(versions.key(), target) < 0; step++) {
            if (step == STEPS_BEFORE_SEEK) {
                versions = view.cursor(target, versionsEnd);
            }
            nextVersion();
        }
    }

    private void nextCurrent() {
        currentKey = current.next() && current.key()[0] == InternalKey.DATA ? InternalKey.userKey(current.key()) : null;
        bytesRead += currentKey == null ? 0 : current.record().length;
    }

    private void nextVersion() {
        versionKey = versions.next() ? HistoryKeys.userKeyOf(versions.key()) : null;
        bytesRead += versionKey == null ? 0 : versions.record().length;
    }
}
