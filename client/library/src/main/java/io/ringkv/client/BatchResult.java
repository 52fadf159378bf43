package io.ringkv.client;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ShardId;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The result of {@code batch}: either all operations were applied, or none. A failed condition is reported here, not as
 * an exception.
 *
 * @param shard the shard that owns the keys
 * @param applied whether the batch was applied
 * @param revision the revision shared by all its changes; 0 if it was not applied
 * @param refusal if not applied, the reason: a code of the family {@code CONDITION_FAILED}
 * @param failedIndex if not applied, the index of the first operation that failed
 */
public record BatchResult(
        ShardId shard, boolean applied, long revision, Optional<ErrorCode> refusal, OptionalInt failedIndex) {

    /** @throws IllegalArgumentException if it is neither applied nor refused, or both */
    public BatchResult {
        if (applied == refusal.isPresent() || applied == failedIndex.isPresent()) {
            throw new IllegalArgumentException(
                    "applied: " + applied + ", refusal: " + refusal + " at " + failedIndex + " (expected: one)");
        }
    }
}
