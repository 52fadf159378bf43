package io.ringkv.mirror;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.mirror.plan.Evidence;
import io.ringkv.mirror.plan.FollowPlan;
import io.ringkv.mirror.plan.Head;
import io.ringkv.mirror.plan.NameHistory;
import io.ringkv.mirror.plan.Sides;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecord.State;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Takes the steps of a {@link FollowPlan}, after the start of a process and after each failure. The methods block. */
final class MirrorStart {
    /**
     * Where the steps have ended.
     *
     * @param refusal null if the target is a state of the source, and this process owns it
     */
    record Result(Sides sides, @Nullable RingKvException refusal, boolean isFollowedByOther) {}

    private final MirrorSource source;
    private final MirrorTarget target;
    private final UserSync users;
    private final MirrorOptions options;
    private final Owners owners;
    private final LongConsumer owned;
    private final Consumer<String> problems;
    private final Replacement replacement;
    private boolean wantsHistory = true;

    /** The id of the target's record when this process first read both sides. */
    private @Nullable Long firstId;

    /**
     * @param owned receives the id of the keyspace whenever this process has come to own it, and 0 when it has deleted
     *     it
     */
    MirrorStart(
            MirrorSource source,
            MirrorTarget target,
            UserSync users,
            MirrorOptions options,
            Owners owners,
            LongConsumer owned,
            Consumer<String> problems) {
        this.source = source;
        this.target = target;
        this.users = users;
        this.options = options;
        this.owners = owners;
        this.owned = owned;
        this.problems = problems;
        this.replacement = new Replacement(target, options.owner());
    }

    /** @param replayFailure why the source's next revision could not be applied; empty if it was not tried */
    Result run(String replayFailure) {
        FollowPlan plan = new FollowPlan(options.owner(), options.acceptsSource());
        Evidence evidence = Evidence.NONE;
        Sides examined = null;
        source.disconnect();
        while (true) {
            Sides sides = observe();
            KeyspaceRecord keyspace = sides.target();
            if (owners.isFollowed(keyspace)) {
                return new Result(sides, followed(), true);
            } else if (examined != null
                    && (examined.target().getId() != keyspace.getId()
                            || !examined.source().hasIdentityOf(sides.source()))) {
                throw new RingKvException(ErrorCode.UNAVAILABLE, "One side was replaced while the two were compared");
            }
            switch (plan.next(sides, evidence, !replayFailure.isEmpty())) {
                case EXAMINE -> {
                    evidence = KeyComparison.of(source, target, sides);
                    examined = sides;
                }
                case CLAIM -> claim(keyspace, sides.source());
                case TURN -> turn(sides);
                case SETTLE_COPY -> {
                    owned.accept(keyspace.getId());
                    replacement.settle(keyspace);
                }
                case ADOPT ->
                    target.send(keyspace.getId(), step().setAdopt(sides.source().source()));
                case FIRST_COPY -> {
                    Optional<Result> result = copyIfFree(sides);
                    if (result.isPresent()) {
                        return result.get();
                    }
                }
                case COPY_AGAIN -> {
                    String cause = evidence.detail().isEmpty() ? replayFailure : evidence.detail();
                    return ready(copyAgain(sides, cause, false), sides);
                }
                case REPLACE -> {
                    return ready(copyAgain(sides, "The admin has accepted this source", true), sides);
                }
                case FOLLOW -> {
                    options.note(target.name(), "continues after revision " + keyspace.getRevision());
                    return ready(keyspace, sides);
                }
                case STOP -> {
                    sides.fencesToSeal().forEach(source::seal);
                    users.shutOutLaterOwners(sides);
                    return new Result(sides, FollowPlan.refusal(sides, evidence), false);
                }
            }
        }
    }

    private Sides observe() {
        Sides sides = target.beside(source);
        if (firstId == null) {
            firstId = sides.target().getId();
        }
        if (!sides.source().isOpen()) {
            users.shutOutLaterOwners(sides);
            throw SourceCluster.notOpen(sides.source());
        } else if (sides.isBeingLoaded() && sides.target().getId() != firstId) {
            // No record says whether a load still runs. An admin has started this one later than the process.
            throw RingKvException.builder(ErrorCode.KEYSPACE_EXISTS)
                    .sentence("A restore or an import is loading the keyspace " + target.name())
                    .advice("If that was interrupted, run it again, or run ringkv keyspace delete here")
                    .build();
        }
        return sides;
    }

    private RingKvException followed() {
        return RingKvException.builder(ErrorCode.KEYSPACE_EXISTS)
                .sentence("Another process is running the mirror of keyspace " + target.name())
                .advice("Stop it first")
                .build();
    }

    private Result ready(KeyspaceRecord keyspace, Sides sides) {
        requireOwned(keyspace);
        owned.accept(keyspace.getId());
        return new Result(target.sidesOf(keyspace, sides.source()), null, false);
    }

    private MirrorStep.Builder step() {
        return MirrorStep.newBuilder().setOwner(options.owner());
    }

    /** Adds what this process contributes to a mirror. */
    private KeyspaceMirror own(KeyspaceMirror.Builder mirror, Head head) {
        mirror.setTag(target.random.nextInt(1, KeyspaceMirrors.TAG_LIMIT))
                .setOwner(options.owner())
                .setWithoutUsers(options.withoutUsers())
                .setOwnLimits(options.limits())
                .getBeatBuilder()
                .setNextMillis(Beats.MILLIS)
                .setSourceRevision(head.revision());
        return mirror.build();
    }

    private void claim(KeyspaceRecord keyspace, Head head) {
        MirrorStep.Claim.Builder claim = MirrorStep.Claim.newBuilder()
                .setMirror(own(KeyspaceMirror.newBuilder().setSource(head.source()), head))
                .setBeats(keyspace.getMirror().getBeats());
        target.send(keyspace.getId(), MirrorStep.newBuilder().setClaim(claim));
        owned.accept(keyspace.getId());
    }

    private void turn(Sides sides) {
        MirrorStep.Claim.Builder claim = MirrorStep.Claim.newBuilder()
                .setMirror(own(FollowPlan.turned(sides, options.wallClock().millis()), sides.source()))
                .setFencedBy(sides.fenceOfSuccessor());
        target.send(sides.target().getId(), MirrorStep.newBuilder().setClaim(claim));
        owned.accept(sides.target().getId());
    }

    private Optional<Runnable> prepareUsers(Sides sides, boolean endsFormer) {
        boolean isOtherTenant = endsFormer && Sides.isCopied(sides.target()) && !sides.isOfSameTenant();
        if (options.withoutUsers() && isOtherTenant) {
            throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                    .sentence("The source of " + target.name() + " is another tenant, and --without-users would let"
                            + " the former one's users into its keys")
                    .advice("Leave that flag out, or run ringkv keyspace delete here and mirror again")
                    .build();
        } else if (options.withoutUsers()) {
            return users.prepareWithoutUsers(sides.source(), this::requireOwned);
        }
        return isOtherTenant
                ? Optional.of(users.prepareForOtherTenant(sides.target(), sides.source(), this::requireOwned))
                : users.prepareForCopy(sides.target(), sides.source(), endsFormer, this::requireOwned);
    }

    private void requireOwned() {
        requireOwned(target.describe());
    }

    private void requireOwned(KeyspaceRecord keyspace) {
        if (keyspace.getMirror().getOwner() != options.owner()) {
            throw new RingKvException(
                    ErrorCode.KEYSPACE_NOT_FOUND, "The mirror " + target.name() + " was deleted or taken over");
        }
    }

    /** Returns nothing if another keyspace has got the name meanwhile, for which the decision must be made again. */
    private Optional<Result> copyIfFree(Sides sides) {
        KeyspaceRecord checked = sides.target();
        boolean exists = checked.getState() == State.OPEN || checked.getState() == State.LOADING;
        if (exists && !checked.hasMirror() && users.historyOf(sides).mayHaveOtherOwner(!options.withoutUsers())) {
            return Optional.of(new Result(sides, sides.otherOwner(), false));
        }
        target.copy.replaceOnly(checked);
        try {
            return Optional.of(ready(copyFirst(sides), sides));
        } catch (RingKvException e) {
            if (e.code() != ErrorCode.KEYSPACE_EXISTS || target.describe().getId() == checked.getId()) {
                throw e;
            }
            return Optional.empty();
        }
    }

    private KeyspaceRecord copyFirst(Sides sides) {
        Head head = sides.source();
        // An interrupted first copy may have installed the users of another source.
        Optional<Runnable> install = prepareUsers(sides, sides.target().hasMirror());
        if (sides.target().hasMirror()) {
            // A late request may still open that copy, which must then stay.
            target.send(sides.target().getId(), step().setAbandon(true));
            owned.accept(0);
        }
        KeyspaceMirror mirror = own(KeyspaceMirror.newBuilder().setSource(head.source()), head);
        KeyspaceRecord created = new MirrorCopies(source, target)
                .first(head, mirror, options.limitsOf(head), wantsHistory, () -> {
                    wantsHistory = false;
                    KeyspaceRecord loading = target.describe();
                    if (loading.getMirror().getTag() != mirror.getTag()) {
                        throw new RingKvException(
                                ErrorCode.KEYSPACE_NOT_FOUND, "The mirror " + target.name() + " was deleted");
                    }
                    owned.accept(loading.getId());
                    install.ifPresent(Runnable::run);
                });
        options.note(
                target.name(),
                "was copied and verified, and follows " + head.describe() + " from revision " + created.getRevision()
                        + ". Watchers can resume from revision " + Math.max(1, created.getCompacted()));
        return created;
    }

    private KeyspaceRecord copyAgain(Sides sides, String cause, boolean isForeign) {
        owned.accept(sides.target().getId());
        Optional<Runnable> install = prepareUsers(sides, isForeign);
        List<String> granted = isForeign ? users.clusterGrants() : List.of();
        problems.accept("Copying again. " + cause);
        options.note(target.name(), "is copied again, and keeps its state until then. " + cause);
        KeyspaceRecord copied =
                replacement.copy(sides.target(), source, sides.source(), options.limitsOf(sides.source()), install);
        owned.accept(copied.getId());
        noteRevoked(granted);
        if (isForeign && !sides.isOfSameTenant() && NameHistory.hasEnded(sides.target(), target.earlierLives())) {
            options.note(
                    target.name(),
                    "may belong to another tenant now, so the certificates of the former keyspace have ended. If the"
                            + " tenant is the same, run ringkv keyspace accept-certificates " + target.name()
                            + " here, and in the source if that refuses them too");
        }
        if (isForeign && copied.getMirror().getCheckedUsers() != 0) {
            users.recordChecked(copied, 0);
        }
        new Replay(source, target, copied, options.owner()).compareCounts();
        return copied;
    }

    private void noteRevoked(List<String> granted) {
        List<String> revoked = new ArrayList<>(granted);
        if (!revoked.isEmpty()) {
            revoked.removeAll(users.clusterGrants());
        }
        if (!revoked.isEmpty()) {
            options.note(
                    target.name(),
                    "may belong to another tenant now, so these grants were revoked: " + String.join("; ", revoked)
                            + ". Give those that are needed again with ringkv role grant or ringkv user grant");
        }
    }
}
