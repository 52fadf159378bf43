package io.ringkv.server.batch;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.store.engine.EntryOutcome;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the outcome of an entry to its writes and their duplicates, then flushes each reply target once. An
 * exception in one callback affects neither the other writes nor the batcher. Called without holding locks.
 */
final class FanOut {
    private static final Logger LOG = LoggerFactory.getLogger(FanOut.class);

    private FanOut() {}

    /** Completes each write with the outcome at the same position in the entry. */
    static void complete(List<PendingWrite> writes, EntryOutcome outcome) {
        FlushSet flushes = new FlushSet();
        for (int i = 0; i < writes.size(); i++) {
            OperationOutcome result = outcome.operations().get(i);
            if (outcome.times() != null) {
                writes.get(i).applied(outcome.times());
            }
            for (PendingWrite write = writes.get(i); write != null; write = write.nextDuplicate()) {
                try {
                    write.complete(result, outcome.revision());
                } catch (RuntimeException e) {
                    logFault(write, e);
                }
                flushes.add(write.replyTarget());
            }
        }
        flushes.flush();
    }

    /** Rejects all writes for the same reason; the parameters are those of {@link PendingWrite#refuse}. */
    static void refuse(
            List<PendingWrite> writes,
            ErrorCode code,
            boolean notAppended,
            @Nullable ServerId leader,
            String sentence) {
        FlushSet flushes = new FlushSet();
        for (PendingWrite first : writes) {
            for (PendingWrite write = first; write != null; write = write.nextDuplicate()) {
                try {
                    write.refuse(code, notAppended, leader, sentence);
                } catch (RuntimeException e) {
                    logFault(write, e);
                }
                flushes.add(write.replyTarget());
            }
        }
        flushes.flush();
    }

    private static void logFault(PendingWrite write, RuntimeException fault) {
        LOG.error("event=reply-failed session={}", write.operation().session(), fault);
    }

    /**
     * Collects the reply targets of a batch of replies, so that each is flushed once, after the last reply: a reply
     * that is flushed alone costs a frame of its own.
     *
     * <p>A few streams receive nearly all replies, so a short list is searched linearly. When the list overflows,
     * targets are flushed more than once, which costs extra frames but loses no reply.
     */
    private static final class FlushSet {
        private static final int MAX_TARGETS = 32;

        private final List<ReplyTarget> targets = new ArrayList<>(4);

        @SuppressWarnings("ReferenceEquality")
        void add(ReplyTarget target) {
            // Search from the end: replies to one client are usually adjacent.
            for (int i = targets.size() - 1; i >= 0; i--) {
                if (targets.get(i) == target) {
                    return;
                }
            }
            if (targets.size() == MAX_TARGETS) {
                flush();
            }
            targets.add(target);
        }

        void flush() {
            for (ReplyTarget target : targets) {
                try {
                    target.flush();
                } catch (RuntimeException e) {
                    LOG.error("event=flush-failed", e);
                }
            }
            targets.clear();
        }
    }
}
