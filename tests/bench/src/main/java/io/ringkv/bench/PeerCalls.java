package io.ringkv.bench;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;

/** What the calls to all peers have in common. Stateless. */
final class PeerCalls {
    static final int TIMEOUT_MILLIS = 10_000;

    private PeerCalls() {}

    /** Wraps an error of a peer's client, so that the closed loop counts a failed operation and continues. */
    static RingKvException failure(Throwable cause) {
        return new RingKvException(ErrorCode.UNAVAILABLE, cause.toString(), cause);
    }
}
