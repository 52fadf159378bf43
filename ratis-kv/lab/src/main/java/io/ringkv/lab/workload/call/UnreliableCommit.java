package io.ringkv.lab.workload.call;

import io.ringkv.client.Batch;
import io.ringkv.rpc.OperationType;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Commits a batch step by step, with one of the mishaps that the protocol must survive. The nemeses cannot cause these,
 * because they never touch the callers. Stateless.
 */
public final class UnreliableCommit {
    /** The shards give up on a part after a second, so the TXN arrives before or after that, or races it. */
    private static final long MIN_STALL_MILLIS = 500;

    private static final long MAX_STALL_MILLIS = 2_500;

    private enum Mishap {
        /** The client dies once the home has decided, so the shards have to finish. So it does after the next two. */
        DEATH,
        /** The client stalls between PREPARE and TXN. */
        STALL,
        /** The TXN first arrives under another sequence number, as if the client had resent it in a new session. */
        RESEND,
        /** Copies of PREPARE and COMMIT arrive after the COMMIT. */
        LATE_COPIES
    }

    private UnreliableCommit() {}

    /** Returns whether the transaction committed; throws like the client if a step fails. */
    public static boolean run(Access access, Batch batch, SplittableRandom random) {
        Mishap mishap = Mishap.values()[random.nextInt(Mishap.values().length)];
        StepwiseCommit commit = StepwiseCommit.writing(access, batch);
        if (!commit.prepare()) {
            return false;
        }
        if (mishap == Mishap.STALL) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextLong(MIN_STALL_MILLIS, MAX_STALL_MILLIS)));
        } else if (mishap == Mishap.RESEND) {
            commit.sendUnderOtherSequence();
        }
        boolean committed = commit.decide();
        if (committed && mishap == Mishap.LATE_COPIES) {
            commit.finish(OperationType.OPERATION_TYPE_COMMIT);
            commit.sendPrepares();
            commit.finish(OperationType.OPERATION_TYPE_COMMIT);
        }
        return committed;
    }
}
