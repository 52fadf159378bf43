package io.ringkv.shard;

import java.util.List;

/**
 * The users' keys that one entry has changed, whether or not the shard keeps history. It is not replicated state.
 *
 * @param afterRevision the revision before the entry
 * @param revision the revision after it
 * @param dataKeys their internal keys
 */
public record ChangedKeys(long afterRevision, long revision, List<byte[]> dataKeys) {
    public static final ChangedKeys NONE = new ChangedKeys(0, 0, List.of());

    public ChangedKeys {
        dataKeys = List.copyOf(dataKeys);
    }
}
