package io.ringkv.client.operation;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Limits the number and total size of outstanding requests. Thread-safe. */
final class Admission {

    private final int requestsMax;
    private final long bytesMax;
    private final AtomicInteger requests = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();

    Admission(int requestsMax, long bytesMax) {
        this.requestsMax = requestsMax;
        this.bytesMax = bytesMax;
    }

    /**
     * Admits a request.
     *
     * @throws RingKvException CLIENT_QUEUE_FULL
     */
    void enter(int requestBytes) {
        if (requests.incrementAndGet() > requestsMax) {
            requests.decrementAndGet();
            throw full(requestsMax + " outstanding requests");
        }
        if (bytes.addAndGet(requestBytes) > bytesMax) {
            bytes.addAndGet(-requestBytes);
            requests.decrementAndGet();
            throw full(bytesMax + " bytes of outstanding requests");
        }
    }

    private static RingKvException full(String what) {
        return new RingKvException(ErrorCode.CLIENT_QUEUE_FULL, "The client has reached its limit of " + what);
    }

    /** Releases an admitted request that has completed. */
    void leave(int requestBytes) {
        requests.decrementAndGet();
        bytes.addAndGet(-requestBytes);
    }

    int requests() {
        return requests.get();
    }
}
