package io.ringkv.server.frontend;

import io.ringkv.common.ring.Token;
import io.ringkv.server.frontend.codec.OperationBody;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Keeps transactions from starving plain writes. After a write has met a lock, PREPAREs of its keys are refused for a
 * moment, in which its client retries. Keys share slots, which only causes an extra conflict. Thread-safe.
 */
final class LockedWriters {
    private static final int SLOTS = 4096;
    private static final long PRIORITY_NANOS = 50_000_000;

    private final AtomicLongArray lockedAtNanos = new AtomicLongArray(SLOTS);

    void noteLocked(OperationBody write, long nowNanos) {
        for (int i = 0; i < write.keyCount(); i++) {
            lockedAtNanos.set(slot(write.token(i)), nowNanos);
        }
    }

    boolean arePending(OperationBody prepare, long nowNanos) {
        for (int i = 0; i < prepare.keyCount(); i++) {
            long lockedAt = lockedAtNanos.get(slot(prepare.token(i)));
            if (lockedAt != 0 && nowNanos - lockedAt < PRIORITY_NANOS) {
                return true;
            }
        }
        return false;
    }

    private static int slot(Token token) {
        return Math.floorMod(token.bits(), SLOTS);
    }
}
