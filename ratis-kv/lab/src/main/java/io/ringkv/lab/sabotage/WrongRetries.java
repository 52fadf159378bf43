package io.ringkv.lab.sabotage;

import io.ringkv.client.Bytes;
import io.ringkv.client.IncrementResult;
import io.ringkv.client.PutResult;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.Effect;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.testing.ForwardingClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Sabotaged clients that mishandle an attempt that got no reply. */
final class WrongRetries {
    /** An attempt takes longer when a server is killed, and sometimes when a connection is cut. */
    private static final Duration ATTEMPT = Duration.ofMillis(25);

    private WrongRetries() {}

    /** An increment without an answer is sent again as another one. */
    static RingKvClient asNew(RingKvClient real) {
        return new ForwardingClient(real) {
            @Override
            public CompletableFuture<IncrementResult> increment(Bytes key, long delta, WriteOptions options) {
                return super.increment(key, delta, options.withTimeout(ATTEMPT))
                        .exceptionallyCompose(failure -> isUnknown(failure)
                                ? super.increment(key, delta, options)
                                : CompletableFuture.failedFuture(failure));
            }
        };
    }

    /** A write without an answer counts as refused, because another attempt of it was. */
    static RingKvClient asRefused(RingKvClient real) {
        return new ForwardingClient(real) {
            @Override
            public CompletableFuture<PutResult> put(Bytes key, Bytes value, WriteOptions options) {
                return super.put(key, value, options.withTimeout(ATTEMPT)).exceptionallyCompose(WrongRetries::refused);
            }
        };
    }

    private static CompletableFuture<PutResult> refused(Throwable failure) {
        return CompletableFuture.failedFuture(
                isUnknown(failure)
                        ? new RingKvException(ErrorCode.NOT_LEADER, "The last attempt was refused")
                        : failure);
    }

    private static boolean isUnknown(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        return cause instanceof RingKvException known && known.code().effect() == Effect.UNKNOWN;
    }
}
