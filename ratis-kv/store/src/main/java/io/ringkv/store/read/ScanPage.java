package io.ringkv.store.read;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of scan results.
 *
 * @param records in key order
 * @param next the {@linkplain ScanRange#positionOf position} of the next page; null when this was the last
 * @param revision shard revision of the state that was read
 */
public record ScanPage(List<StoredRecord> records, byte @Nullable [] next, long revision) {
    /** Not a compact constructor, because javac would hide its {@code @Nullable} from other modules. */
    public ScanPage(List<StoredRecord> records, byte @Nullable [] next, long revision) {
        this.records = List.copyOf(records);
        this.next = next;
        this.revision = revision;
    }
}
