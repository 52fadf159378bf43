package io.ringkv.mirror;

import io.ringkv.client.backup.Waits;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.mirror.plan.Head;
import io.ringkv.mirror.plan.PromotionPlan;
import io.ringkv.mirror.plan.PromotionPlan.Step;
import io.ringkv.mirror.plan.Sides;
import io.ringkv.mirror.plan.Verdict;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes the steps of a {@link PromotionPlan} for one mirror. The methods block, and any thread may call them, one at a
 * time.
 */
final class Promotion {
    /** Up to this size, all keys are compared once more while the writers wait. */
    private static final long QUICK_BYTES = 8 << 20;

    /** The fence waits until the mirror is no more revisions behind, or comes no closer. */
    private static final long FEW_REVISIONS = 500;

    /** How long the writers of a fenced source wait for a target that may have failed. */
    private static final long TARGET_MILLIS = 500;

    private final MirrorSource source;
    private final MirrorTarget target;
    private final UserSync users;
    private final PromotionOptions options;
    private final int graceMillis;

    private Step step = Step.BEGIN;

    /** The mirror with this attempt, once that has begun. */
    private KeyspaceRecord keyspace = KeyspaceRecord.getDefaultInstance();

    private @Nullable Head compared;
    private Replay replay;
    private int tag;
    private boolean checksRights = true;
    private boolean mayBeOpen;
    private @Nullable RingKvException failure;

    /** @param graceMillis what each lease gets in addition to its TTL */
    Promotion(MirrorSource source, MirrorTarget target, PromotionOptions options, int graceMillis) {
        this.source = source;
        this.target = target;
        this.users = new UserSync(source, target);
        this.options = options;
        this.graceMillis = graceMillis;
        this.replay = new Replay(source, target, keyspace, 0);
    }

    String name() {
        return target.name();
    }

    boolean hasLeases() {
        return keyspace.getLeases() > 0;
    }

    boolean hasOpened() {
        return step == Step.END && failure == null && !options.aborts();
    }

    Verdict verdict() {
        return new Verdict(name(), options.aborts(), tag, failure, mayBeOpen);
    }

    /**
     * Runs until this step is next, or the attempt has ended. A failure is undone at once, unless it is an
     * interruption.
     */
    void runUntil(Step next) {
        while (step != next && step != Step.END) {
            try {
                take();
                step = PromotionPlan.after(step, options.aborts());
            } catch (RingKvException e) {
                if (e.code() == ErrorCode.CLIENT_CLOSED
                        && Thread.currentThread().isInterrupted()) {
                    return;
                }
                fail(e);
            }
        }
        if (step == Step.END) {
            source.disconnect();
        }
    }

    /** Makes {@link #runUntil} undo the attempt, unless it already does. */
    void interrupt(RingKvException cause) {
        if (step.compareTo(Step.OPEN) <= 0) {
            fail(cause);
        }
    }

    private void fail(RingKvException cause) {
        if (failure == null) {
            failure = cause instanceof DivergedException diverged
                    ? RingKvException.builder(diverged.code())
                            .sentence(diverged.sentence())
                            .advice("Run ringkv keyspace mirror again, which compares all keys and says how to go on")
                            .build()
                    : cause;
        }
        source.disconnect();
        step = PromotionPlan.afterFailure(step, mayBeOpen);
    }

    private void take() {
        switch (step) {
            case BEGIN -> begin();
            case COMPARE -> compare();
            case APPROACH -> approach();
            case FENCE -> fence();
            case OPEN -> open();
            case VOID -> voidRequest();
            case LIFT -> lift();
            case END -> {}
        }
    }

    private static void refuse(Optional<RingKvException> obstacle) {
        if (obstacle.isPresent()) {
            throw obstacle.get();
        }
    }

    private void begin() {
        Sides sides = target.beside(source);
        tag = sides.target().getMirror().getTag();
        compared = sides.source();
        sides.fencesToSeal().forEach(source::seal);
        Optional<RingKvException> obstacle = PromotionPlan.obstacleToBegin(sides, options.aborts());
        if (obstacle.isPresent() && sides.target().hasMirror()) {
            // The admin may go on with --force, which does not ask the source.
            users.shutOutLaterOwners(sides);
        }
        refuse(obstacle);
        keyspace = beginAttempt(sides.target());
        if (keyspace.getId() != sides.target().getId()) {
            throw new RingKvException(ErrorCode.CONDITION_FAILED, "The mirror was copied again meanwhile");
        }
    }

    /** Returns the mirror with a new attempt of this process. */
    private KeyspaceRecord beginAttempt(KeyspaceRecord mirror) {
        long id = target.random.nextLong(1, Long.MAX_VALUE);
        target.send(mirror.getId(), MirrorStep.newBuilder().setAttemptId(id));
        KeyspaceRecord now = target.describe();
        if (now.getMirror().getAttemptId() != id || now.getMirror().getTag() != tag) {
            throw new RingKvException(ErrorCode.CONDITION_FAILED, "Another command has taken over or ended the mirror");
        }
        return now;
    }

    /** It compares first, because the revisions and users of another history would spoil the mirror. */
    private void compare() {
        options.stages().accept(PromotionOptions.Stage.COMPARE);
        Head head = Objects.requireNonNull(compared);
        replay = new Replay(source, target, keyspace, 0);
        replay.compare();
        if (!keyspace.getMirror().getSource().equals(head.source())) {
            target.send(keyspace.getId(), MirrorStep.newBuilder().setAdopt(head.source()));
        }
        checksRights = source.checksRightsWhenFenced();
        if (checksRights) {
            followUsers();
        }
        confirmSuccessor(head);
        replay.skipApplied();
        drain(true);
    }

    /**
     * It runs before the fence, so the writers do not wait for it. A failure leaves the mirror closed to certificates
     * without an id, and does not stop the switch.
     */
    private void confirmSuccessor(Head head) {
        try {
            users.confirmSuccessor(keyspace, head);
        } catch (RingKvException e) {
            if (e.code() == ErrorCode.CLIENT_CLOSED) {
                throw e;
            }
            options.warnings()
                    .accept("The managers could not be told that keyspace " + name() + " keeps its owner. "
                            + e.getMessage());
        }
    }

    /** Leaves little to do while the writers wait. */
    private void approach() {
        replay.skipApplied();
        long behind = Long.MAX_VALUE;
        long before;
        do {
            before = behind;
            long revision = source.head().revision();
            behind = revision - replay.revision();
            replay.catchUp(revision);
        } while (behind > FEW_REVISIONS && behind < before);
        followLimits(target.beside(source));
    }

    /** A mirror that was last claimed below feature level 7 has no record of its own limits, so it keeps all. */
    private void followLimits(Sides sides) {
        KeyspaceRecord mirror = sides.target();
        KeyspaceLimits wanted =
                mirror.getMirror().hasOwnLimits() && sides.source().hasIdentityOf(Objects.requireNonNull(compared))
                        ? sides.source().limitsUnder(mirror.getMirror().getOwnLimits())
                        : KeyspaceLimits.getDefaultInstance();
        target.setLimitsForWrites(keyspace.getId(), mirror, wanted);
    }

    private void fence() {
        Sides sides = check();
        if (!checksRights && !sides.source().isFenced()) {
            followUsers().ifPresent(last -> recordUsers(sides.target().getMirror(), last));
            approach();
        }
        requireWritable();
        options.stages().accept(PromotionOptions.Stage.FENCE);
        if (!checksRights) {
            options.warnings()
                    .accept("From the fence on, etcd 3.4 and 3.5 do not check permissions for changes of users and"
                            + " roles, so any client can gain the right to read all keys there. The keyspace takes over"
                            + " no such change. Keep clients away from etcd, and stop it soon.");
        }
        source.raise(KeyspaceMirrors.fenceOf(keyspace.getMirror()));

        options.stages().accept(PromotionOptions.Stage.DRAIN);
        if (checksRights) {
            followUsers();
        }
        drain(false);

        options.stages().accept(PromotionOptions.Stage.COMPARE_FENCED);
        if (sides.target().getDataBytes() <= QUICK_BYTES) {
            replay.compare();
        } else {
            replay.compareCounts();
        }
    }

    private void requireWritable() {
        try {
            target.requireWritable(keyspace.getId());
        } catch (RingKvException e) {
            throw e.code() != ErrorCode.READ_ONLY
                    ? e
                    : RingKvException.builder(e.code())
                            .sentence("The keyspace " + name() + " could not take writes here")
                            .reason(String.valueOf(e.getMessage()))
                            .advice("")
                            .build();
        }
    }

    private void open() {
        KeyspaceMirror mirror = keyspace.getMirror();
        followLimits(check());
        requireWritable();
        source.seal(KeyspaceMirrors.fenceOf(mirror));

        options.stages().accept(PromotionOptions.Stage.OPEN);
        mayBeOpen = true;
        target.send(
                keyspace.getId(),
                MirrorStep.newBuilder()
                        .setPromote(MirrorStep.Promotion.newBuilder()
                                .setTag(mirror.getTag())
                                .setAttempt(mirror.getAttempt())
                                .setRevision(replay.revision())
                                .setGraceMillis(graceMillis)));
        mayBeOpen = false;
    }

    private Sides check() {
        Sides sides = target.beside(source);
        refuse(PromotionPlan.obstacle(
                step,
                sides,
                new PromotionPlan.Attempt(keyspace.getMirror(), Objects.requireNonNull(compared), replay.revision())));
        return sides;
    }

    /** Returns the users of the source, unless the mirror does not follow them. */
    private Optional<AccessRules> followUsers() {
        // The following process may have installed others meanwhile.
        users.forget();
        if (keyspace.getMirror().getWithoutUsers()) {
            users.followWithoutUsers(keyspace.getId(), Objects.requireNonNull(compared));
            return Optional.empty();
        }
        return Optional.of(users.follow(keyspace.getId(), Objects.requireNonNull(compared), true));
    }

    private void recordUsers(KeyspaceMirror mirror, AccessRules last) {
        users.requireUnchanged(mirror, last);
        users.recordChecked(keyspace, UserSync.digestOf(last));
    }

    private void drain(boolean readsAllLeases) {
        long revision = source.head().revision();
        if (revision < replay.revision()) {
            throw new DivergedException(
                    "The source has gone back from revision " + replay.revision() + " to " + revision);
        }
        replay.catchUp(revision);
        replay.syncLeases(readsAllLeases);
    }

    private void voidRequest() {
        keyspace = beginAttempt(keyspace);
        mayBeOpen = false;
    }

    private void lift() {
        KeyspaceMirror attempt = keyspace.getMirror();
        // The source must take writes again even if the target's cluster has failed.
        KeyspaceRecord now = Waits.result(target.calls
                .describe()
                .exceptionally(unreachable -> keyspace)
                .completeOnTimeout(keyspace, TARGET_MILLIS, TimeUnit.MILLISECONDS));
        if (PromotionPlan.keepsFence(now, attempt)) {
            return;
        }
        // An interrupted call may still be raising this one. A read would overtake it.
        source.lift(KeyspaceMirrors.fenceOf(attempt));
        PromotionPlan.liftable(source.alarms(), attempt).forEach(source::lift);
        if (Objects.requireNonNull(compared).isEtcd()) {
            followUsersAgain(attempt);
        }
    }

    private void followUsersAgain(KeyspaceMirror attempt) {
        KeyspaceMirror mirror = target.describe().getMirror();
        if (mirror.getCheckedUsers() != 0
                && mirror.getAttemptId() == attempt.getAttemptId()
                && !source.observe().isFenced()) {
            if (!options.acceptsUsers()) {
                users.requireUnchanged(mirror, source.users(true));
            }
            users.recordChecked(keyspace, 0);
        }
    }
}
