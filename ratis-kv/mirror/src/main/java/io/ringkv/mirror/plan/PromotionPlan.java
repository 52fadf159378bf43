package io.ringkv.mirror.plan;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.util.List;
import java.util.Optional;

/**
 * The steps of a planned promotion and of its abort, and what each requires of the two sides.
 *
 * <p>Invariant: the source and the keyspace never both take writes, wherever the process is killed. The keyspace opens
 * only while the source has the fence of the present attempt. A fence is lifted only if its attempt can no longer open
 * the keyspace: because a later one has begun while it was still a mirror, or because the attempt is the process's own
 * and has not asked to.
 */
public final class PromotionPlan {
    /** In the order in which they run. */
    public enum Step {
        /** Record a new attempt, which voids all earlier ones. */
        BEGIN,
        /** Compare all keys while the source takes writes. */
        COMPARE,
        /** Apply what the source has written meanwhile. */
        APPROACH,
        /** Check that the target can take writes, raise the fence, and apply and compare the rest. */
        FENCE,
        /** Seal the fence, and open the keyspace. */
        OPEN,
        /** Like BEGIN, after a request to open whose outcome is unknown. */
        VOID,
        LIFT,
        END
    }

    /**
     * What one process knows of its own attempt.
     *
     * @param attempt the mirror with that attempt
     * @param compared the source when the attempt began
     * @param revision the last one that it has applied
     */
    public record Attempt(KeyspaceMirror attempt, Head compared, long revision) {}

    private PromotionPlan() {}

    public static Step after(Step done, boolean aborts) {
        return switch (done) {
            case BEGIN -> aborts ? Step.LIFT : Step.COMPARE;
            case COMPARE -> Step.APPROACH;
            case APPROACH -> Step.FENCE;
            case FENCE -> Step.OPEN;
            case VOID -> Step.LIFT;
            case OPEN, LIFT, END -> Step.END;
        };
    }

    /**
     * The step that undoes an attempt.
     *
     * @param mayBeOpen whether the attempt has asked to open the keyspace, and has not voided that request
     */
    public static Step afterFailure(Step failed, boolean mayBeOpen) {
        return switch (failed) {
            case COMPARE, APPROACH, FENCE, OPEN -> mayBeOpen ? Step.VOID : Step.LIFT;
            case BEGIN, VOID, LIFT, END -> Step.END;
        };
    }

    /** Why no attempt may begin. An abort only needs the mirror, whose tag identifies its fences at any source. */
    public static Optional<RingKvException> obstacleToBegin(Sides sides, boolean aborts) {
        KeyspaceRecord target = sides.target();
        if (!target.hasMirror()) {
            return refusal(ErrorCode.CONDITION_FAILED, "The keyspace " + sides.name() + " is not a mirror", "");
        } else if (aborts) {
            return Optional.empty();
        } else if (target.getState() != KeyspaceRecord.State.OPEN
                || target.getMirror().hasCopy()) {
            return Optional.of(stillCopied(target));
        } else if (!sides.source().isOpen()) {
            return refusal(ErrorCode.KEYSPACE_NOT_FOUND, "The source is not open", "");
        } else if (sides.relation() != Sides.Relation.FOLLOWS) {
            return refusal(
                    ErrorCode.INVALID_ARGUMENT,
                    "The mirror " + sides.name() + " was not copied from what now is "
                            + sides.source().describe(),
                    "Name its source, "
                            + KeyspaceMirrors.describe(target.getMirror().getSource())
                            + ". If that was replaced, ringkv keyspace mirror says how to go on");
        } else if (sides.source().keyspace().hasMirror()) {
            return refusal(ErrorCode.KEYSPACE_MIRRORED, "The source is a mirror itself", "Promote that one first");
        }
        return foreignAlarm(sides.source(), target.getMirror());
    }

    public static RingKvException stillCopied(KeyspaceRecord mirror) {
        return Sides.refusal(
                ErrorCode.CONDITION_FAILED,
                "The mirror " + mirror.getName() + " is still being copied. "
                        + mirror.getMirror().getBeat().getProblem(),
                "Keep ringkv keyspace mirror running until ringkv keyspace show reports the state MIRROR");
    }

    /** Why the attempt may not take its step FENCE or OPEN. */
    public static Optional<RingKvException> obstacle(Step step, Sides sides, Attempt own) {
        KeyspaceMirror mirror = sides.target().getMirror();
        Head source = sides.source();
        if (mirror.getAttemptId() != own.attempt().getAttemptId()) {
            return refusal(ErrorCode.CONDITION_FAILED, "Another command has taken over or ended the mirror", "");
        } else if (!source.isOpen() || !source.hasIdentityOf(own.compared())) {
            return refusal(ErrorCode.CONDITION_FAILED, "The source was deleted or replaced meanwhile", "");
        } else if (step == Step.OPEN
                && (!source.alarms().contains(KeyspaceMirrors.alarmOf(KeyspaceMirrors.fenceOf(mirror)))
                        || source.revision() != own.revision())) {
            return refusal(ErrorCode.CONDITION_FAILED, "The fence was lifted, or the source has changed behind it", "");
        }
        return foreignAlarm(source, mirror);
    }

    /**
     * In etcd 3.4 and 3.5, a change of any other alarm replaces the fence's effect. Another mirror's fence means that
     * it may be open.
     */
    private static Optional<RingKvException> foreignAlarm(Head source, KeyspaceMirror mirror) {
        return source.alarms().stream()
                .filter(alarm -> KeyspaceMirrors.tagOf(alarm) != mirror.getTag())
                .findFirst()
                .flatMap(alarm -> KeyspaceMirrors.tagOf(alarm) != 0
                        ? refusal(
                                ErrorCode.SAFETY_REFUSED,
                                "Another mirror has fenced the source, and may take its writes now",
                                "Follow that keyspace instead")
                        : refusal(
                                ErrorCode.SAFETY_REFUSED,
                                "The source has the alarm " + (alarm.getCorrupt() ? "CORRUPT" : "NOSPACE")
                                        + ", beside which a fence is not reliable",
                                "Remove its cause, and run etcdctl alarm disarm"));
    }

    /**
     * Whether a promotion by force has opened the mirror, so that its fence is all that keeps the source from taking
     * writes too.
     */
    public static boolean keepsFence(KeyspaceRecord target, KeyspaceMirror attempt) {
        return target.getFormerMirror().getTag() == attempt.getTag()
                && target.getFormerMirror().getForced();
    }

    /** The fences that an attempt may lift: its own, and those of the mirror's earlier ones. */
    public static List<Long> liftable(List<KeyspaceAlarm> alarms, KeyspaceMirror attempt) {
        return alarms.stream()
                .filter(alarm -> KeyspaceMirrors.tagOf(alarm) == attempt.getTag()
                        && KeyspaceMirrors.attemptOf(alarm.getMember()) <= attempt.getAttempt())
                .map(KeyspaceAlarm::getMember)
                .toList();
    }

    private static Optional<RingKvException> refusal(ErrorCode code, String sentence, String advice) {
        return Optional.of(Sides.refusal(code, sentence, advice));
    }
}
