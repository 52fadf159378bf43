package io.ringkv.shard;

import io.ringkv.common.error.ErrorCode;

/**
 * The stored result of a finished request, which is returned again for duplicates. It never holds a value: the
 * duplicate of a failed condition carries only the revision, and the caller must read the key again.
 *
 * @param sequence number of the request
 * @param code how it ended
 * @param revision see {@link OperationOutcome#revision()}
 * @param number see {@link OperationOutcome#number()}
 * @param failedIndex see {@link OperationOutcome#failedIndex()}
 */
public record StoredResult(long sequence, ErrorCode code, long revision, long number, int failedIndex) {}
