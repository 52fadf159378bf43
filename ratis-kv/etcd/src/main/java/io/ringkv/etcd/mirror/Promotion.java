package io.ringkv.etcd.mirror;

import io.ringkv.client.backup.Waits;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.etcd.mirror.MirrorSource.Head;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Ends a mirror, and opens its keyspace for writes. The methods block.
 *
 * <p>Invariant: the source and the keyspace never both take writes, wherever this process is killed. The keyspace opens only while the
 * source has the fence of the present attempt. A fence is lifted only if its attempt can no longer open the keyspace: because a later
 * one has begun while it was still a mirror, or because the attempt is this process's own and has not asked to.
 */
public final class Promotion {
    /** Up to this size, all keys are compared once more while the writers wait. */
    private static final long QUICK_BYTES = 8 << 20;

    /** The fence waits until the mirror is no more revisions behind, or comes no closer. */
    private static final long FEW_REVISIONS = 500;

    /** What a planned promotion does, in order. */
    public enum Step {
        COMPARE,
        FENCE,
        DRAIN,
        COMPARE_FENCED,
        OPEN
    }

    private final MirrorTarget target;
    private final Consumer<Step> steps;

    /** The consumer is told each step before it begins. */
    public Promotion(MirrorTarget target, Consumer<Step> steps) {
        this.target = target;
        this.steps = steps;
    }

    /** Returns the record of a mirror, or of a keyspace that was one and still takes the writes. */
    public KeyspaceRecord find() {
        KeyspaceRecord keyspace = target.copy.existing();
        if (!keyspace.hasMirror() && !keyspace.hasFormerMirror()) {
            throw RingKvException.builder(ErrorCode.CONDITION_FAILED)
                    .sentence("The keyspace " + target.name() + " is not a mirror")
                    .advice("Check --endpoints, which must name the mirror's cluster")
                    .build();
        } else if (KeyspaceMirrors.isFenced(keyspace)) {
            throw RingKvException.builder(ErrorCode.CONDITION_FAILED)
                    .sentence(
                            "The keyspace " + target.name()
                                    + " is not a mirror. A later promotion has fenced it, so it takes no writes and may lack some")
                    .advice("Run ringkv keyspace mirror from the keyspace that has taken over, and then promote it")
                    .build();
        }
        return keyspace;
    }

    /** Changes nothing until {@link #run} takes it. */
    public Planned planned(MirrorSource source) {
        return new Planned(source);
    }

    /**
     * Runs promotions in step, because their clients move together: no source is fenced while another is still compared, and no lease
     * runs while another keyspace is still drained. An interruption undoes those that have not opened.
     */
    public static void run(List<Planned> all) {
        try {
            runStage(all, Planned::compare);
            runStage(all, Planned::approach);
            runStage(all, Planned::fence);
            runStage(all, Planned::open);
        } catch (RingKvException interruption) {
            var unused = Thread.interrupted();
            runStage(all, each -> {
                throw interruption;
            });
        }
    }

    private static void runStage(List<Planned> all, Consumer<Planned> stage) {
        var unused = Waits.inParallel(all, each -> each.take(stage));
    }

    /** One attempt to take over from a running source. */
    public final class Planned {
        private final MirrorSource source;

        /** The mirror with this attempt, once that has begun, and in the end the open keyspace. */
        private KeyspaceRecord keyspace = KeyspaceRecord.getDefaultInstance();

        private Replay replay;
        private boolean hasAskedToOpen;
        private @Nullable RingKvException failure;

        private Planned(MirrorSource source) {
            this.source = source;
            this.replay = new Replay(source, target, keyspace, 0);
        }

        /** Returns the open keyspace, or throws an error that says which side takes writes. */
        public KeyspaceRecord result() {
            if (failure != null) {
                throw failure;
            }
            return keyspace;
        }

        private Planned take(Consumer<Planned> stage) {
            try {
                if (failure == null && !keyspace.hasFormerMirror()) {
                    stage.accept(this);
                }
            } catch (RingKvException e) {
                source.disconnect();
                try {
                    keyspace = settle(source, keyspace, hasAskedToOpen, e);
                } catch (RingKvException explained) {
                    failure = explained;
                }
            }
            return this;
        }

        /** It compares first, because the revisions and users of another history would spoil the mirror. */
        private void compare() {
            KeyspaceRecord found = requireCopied(find());
            if (found.hasMirror()) {
                requireSource(headOf(source), found);
            }
            keyspace = beginAttempt();
            if (!keyspace.hasMirror()) {
                return;
            }
            steps.accept(Step.COMPARE);
            requireOnlyOwn(source.alarms(), keyspace.getMirror());
            if (keyspace.getMirror().hasCopy()) {
                throw new DivergedException("The mirror is being copied again");
            }
            replay = new Replay(source, target, keyspace, 0);
            replay.compare();
            replay.skipApplied();
            drain(true);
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
            makeRoom(target.describe());
        }

        private void fence() {
            long fence = KeyspaceMirrors.fenceOf(keyspace.getMirror());
            steps.accept(Step.FENCE);
            source.raise(fence);

            steps.accept(Step.DRAIN);
            drain(false);
            source.disconnect();

            steps.accept(Step.COMPARE_FENCED);
            if (target.describe().getDataBytes() <= QUICK_BYTES) {
                replay.compare();
            } else {
                replay.compareCounts();
            }
        }

        private void open() {
            KeyspaceMirror mirror = keyspace.getMirror();
            List<KeyspaceAlarm> alarms = source.alarms();
            requireOnlyOwn(alarms, mirror);
            if (alarms.stream().noneMatch(alarm -> alarm.getMember() == KeyspaceMirrors.fenceOf(mirror))
                    || source.head().revision() != replay.revision()) {
                throw new RingKvException(
                        ErrorCode.CONDITION_FAILED, "The fence was lifted, or the source has changed behind it");
            }

            steps.accept(Step.OPEN);
            hasAskedToOpen = true;
            target.send(
                    keyspace.getId(),
                    MirrorStep.newBuilder()
                            .setPromote(MirrorStep.Promotion.newBuilder()
                                    .setAttempt(mirror.getAttempt())
                                    .setRevision(replay.revision())));
            keyspace = target.describe();
        }

        private void drain(boolean readsAllLeases) {
            if (!keyspace.getMirror().getWithoutUsers()) {
                target.prepareUsers(source.users(true)).run();
            }
            long revision = source.head().revision();
            if (revision < replay.revision()) {
                throw new DivergedException(
                        "The source has gone back from revision " + replay.revision() + " to " + revision);
            }
            replay.catchUp(revision);
            replay.syncLeases(readsAllLeases);
        }
    }

    private Head headOf(MirrorSource source) {
        try {
            return source.head();
        } catch (RingKvException e) {
            throw failed(
                    e,
                    e.getMessage() + " Nothing was changed: the keyspace " + target.name()
                            + " stays a mirror and takes no writes",
                    "If the source is lost, add --force");
        }
    }

    private KeyspaceRecord requireCopied(KeyspaceRecord keyspace) {
        if (keyspace.getState() != KeyspaceRecord.State.OPEN) {
            throw RingKvException.builder(ErrorCode.CONDITION_FAILED)
                    .sentence("The mirror " + target.name() + " is still being copied, so nothing was changed")
                    .advice("Keep ringkv keyspace mirror running until ringkv keyspace show reports the state MIRROR")
                    .build();
        }
        return keyspace;
    }

    private void requireSource(Head head, KeyspaceRecord keyspace) {
        if (keyspace.hasMirror() && !head.continues(keyspace.getMirror().getSource())) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("The mirror " + target.name() + " was not copied from what now is "
                            + KeyspaceMirrors.describe(head.source()) + ", so nothing was changed")
                    .advice("Name its source, "
                            + KeyspaceMirrors.describe(keyspace.getMirror().getSource())
                            + ". If that was restored, let ringkv keyspace mirror copy it again")
                    .build();
        }
    }

    /** Returns the mirror with this process's new attempt, or the keyspace if it was promoted. */
    private KeyspaceRecord beginAttempt() {
        long id = target.random.nextLong(1, Long.MAX_VALUE);
        KeyspaceRecord keyspace = find();
        while (keyspace.hasMirror() && keyspace.getMirror().getAttemptId() != id) {
            try {
                target.send(keyspace.getId(), MirrorStep.newBuilder().setAttemptId(id));
            } catch (RingKvException e) {
                // The keyspace has been promoted or copied again meanwhile.
                if (e.code() != ErrorCode.CONDITION_FAILED && e.code() != ErrorCode.KEYSPACE_NOT_FOUND) {
                    throw e;
                }
            }
            keyspace = find();
        }
        return keyspace;
    }

    /** In etcd 3.4 and 3.5, a change of any other alarm replaces the fence's effect. Another mirror's fence means that it may be open. */
    private static void requireOnlyOwn(List<KeyspaceAlarm> alarms, KeyspaceMirror mirror) {
        for (KeyspaceAlarm alarm : alarms) {
            int tag = KeyspaceMirrors.tagOf(alarm);
            if (tag != mirror.getTag()) {
                throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                        .sentence(
                                tag != 0
                                        ? "Another mirror has fenced the source, and may take its writes now"
                                        : "The source has the alarm " + (alarm.getCorrupt() ? "CORRUPT" : "NOSPACE")
                                                + ", beside which a fence is not reliable")
                        .advice(
                                tag != 0
                                        ? "Follow that keyspace instead"
                                        : "Remove its cause, and run etcdctl alarm disarm")
                        .build();
            }
        }
    }

    /** A mirror may exceed its quota, but would then refuse all puts. */
    private void makeRoom(KeyspaceRecord keyspace) {
        if (keyspace.getDataBytes() > keyspace.getLimits().getQuotaBytes()) {
            Waits.result(target.calls.administer(
                    keyspace.getId(),
                    KeyspaceAdminOp.newBuilder()
                            .setSetLimits(KeyspaceLimits.newBuilder().setQuotaBytes(2 * keyspace.getDataBytes()))));
        }
    }

    /**
     * Leaves exactly one side taking writes, if the two can be reached.
     *
     * @param attempted without a mirror if no attempt has begun
     */
    private KeyspaceRecord settle(
            MirrorSource source, KeyspaceRecord attempted, boolean hasAskedToOpen, RingKvException failure) {
        var unused = Thread.interrupted();
        if (!attempted.hasMirror()) {
            throw failure;
        }
        String cause = failure instanceof DivergedException diverged
                ? diverged.sentence() + ". Restart ringkv keyspace mirror, which compares all keys and copies again."
                : failure.code() == ErrorCode.CLIENT_CLOSED
                        ? "The command was interrupted."
                        : String.valueOf(failure.getMessage());
        if (hasAskedToOpen) {
            KeyspaceRecord keyspace;
            try {
                keyspace = beginAttempt();
            } catch (RingKvException unreachable) {
                throw failed(
                        failure,
                        cause + " The keyspace " + target.name()
                                + " may have opened, so the source stays fenced and takes no writes",
                        "When the cluster answers, run the command again, or add --abort to lift the fence. Do not lift it by hand while the keyspace may be open");
            }
            if (!keyspace.hasMirror()) {
                return keyspace;
            }
        }
        String outcome;
        try {
            outcome = lift(source, attempted.getMirror());
        } catch (RingKvException unreachable) {
            throw failed(
                    failure,
                    cause + " The keyspace " + target.name()
                            + " stays a mirror and takes no writes. The source did not answer, and may be fenced",
                    "To lift the fence, run ringkv keyspace promote " + target.name()
                            + " --abort, or etcdctl alarm disarm at the source");
        }
        throw failed(failure, cause + " " + outcome, "Run the command again when the cause is removed");
    }

    private static RingKvException failed(RingKvException cause, String sentence, String advice) {
        return RingKvException.builder(cause.code())
                .sentence(sentence.replaceFirst("^" + cause.code() + ": ", ""))
                .advice(advice)
                .build();
    }

    /** Lifts this mirror's fences up to its attempt, and says who takes writes. */
    private String lift(MirrorSource source, KeyspaceMirror mirror) {
        // An interrupted call may still be raising this one. A read would overtake it.
        source.lift(KeyspaceMirrors.fenceOf(mirror));
        for (KeyspaceAlarm alarm : source.alarms()) {
            if (KeyspaceMirrors.tagOf(alarm) == mirror.getTag()
                    && KeyspaceMirrors.attemptOf(alarm.getMember()) <= mirror.getAttempt()) {
                source.lift(alarm.getMember());
            }
        }
        return source.alarms().stream().anyMatch(KeyspaceAlarm::getCorrupt)
                ? "This command has not opened the keyspace " + target.name()
                        + ", and another one's fence or alarm keeps the source from taking writes"
                : "The source takes writes and has no fence, and the keyspace " + target.name() + " stays its mirror";
    }

    /** Gives up an interrupted promotion, and says who takes writes. */
    public String abort(MirrorSource source) {
        requireSource(source.head(), find());
        KeyspaceRecord keyspace = beginAttempt();
        if (!keyspace.hasMirror()) {
            throw promoted();
        }
        return lift(source, keyspace.getMirror());
    }

    /** The refusal to lift the fence of a promotion that has succeeded. */
    public RingKvException promoted() {
        return RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                .sentence("The keyspace " + target.name()
                        + " was promoted and takes writes, so its source must stay fenced")
                .advice("To go back, mirror in the other direction, or restore a snapshot in etcd")
                .build();
    }

    /** Opens the keyspace without its source. */
    public KeyspaceRecord forced() {
        KeyspaceRecord keyspace = target.discardCopy(requireCopied(find()), 0);
        if (keyspace.hasMirror()) {
            makeRoom(keyspace);
            try {
                target.send(
                        keyspace.getId(),
                        MirrorStep.newBuilder()
                                .setPromote(MirrorStep.Promotion.newBuilder().setForce(true)));
            } catch (RingKvException e) {
                // The step is refused when it is repeated after it has succeeded.
                if (find().hasMirror()) {
                    throw e;
                }
            }
        }
        return find();
    }
}
