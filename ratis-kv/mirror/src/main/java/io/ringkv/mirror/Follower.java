package io.ringkv.mirror;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.Backoff;
import io.ringkv.mirror.cluster.Workers;
import io.ringkv.mirror.plan.Head;
import io.ringkv.mirror.plan.Sides;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one mirror equal to its source, in steps that any thread may run, one at a time.
 *
 * <p>Invariant: after a start, a failure, or any change of the source's identity, it applies nothing until
 * {@link MirrorStart} has found that the source continues the mirror.
 */
final class Follower {
    private static final long RETRY_MILLIS = 500;
    private static final long RETRY_MILLIS_MAX = 10_000;

    /** A comparison of all keys that keeps failing takes a tenth of the time at most. */
    private static final int PAUSE_PER_COMPARISON = 9;

    /** No state is final. A follower that has stopped looks at both sides again from time to time. */
    enum State {
        STARTING,
        /** It has caught up, and nothing has failed since. */
        FOLLOWING,
        /** A call has failed. */
        WAITING,
        /** The keyspace has taken over in a planned promotion. */
        PROMOTED,
        /** The source takes no writes that this cluster would have to follow. */
        LEFT_OUT,
        /** Only an admin can make it go on. */
        STOPPED
    }

    /** @param failure null while it starts or follows */
    record Status(State state, @Nullable RingKvException failure) {}

    /** What has been verified, and is applied. */
    private record Session(KeyspaceRecord keyspace, Head source, Replay replay, Upkeep upkeep) {}

    private final MirrorSource source;
    private final MirrorTarget target;
    private final MirrorOptions options;
    private final Beats beats;
    private final UserSync users;
    private final MirrorStart start;

    // The step that runs uses these. Between steps, the thread that starts them may.
    private final Backoff backoff = new Backoff(RETRY_MILLIS, RETRY_MILLIS_MAX);
    private final RepeatedTask upkeep;
    private final RepeatedTask usersUpkeep;
    private @Nullable Session session;
    private long retryNanos;
    private String replayFailure = "";
    private String usersFailure = "";

    /** The id of the keyspace while this process owns it, and otherwise 0. */
    private volatile long id;

    private volatile boolean isRunning;
    private volatile boolean isInDoubt;
    private volatile boolean hasOwned;
    private volatile Status status = new Status(State.STARTING, null);

    Follower(MirrorSource source, MirrorTarget target, MirrorOptions options, Owners owners) {
        this.source = source;
        this.target = target;
        this.options = options;
        this.beats = new Beats(target, options);
        this.users = new UserSync(source, target);
        this.start = new MirrorStart(source, target, users, options, owners, this::own, beats::report);
        this.upkeep = new RepeatedTask(options.clock());
        this.usersUpkeep = new RepeatedTask(options.clock());
        this.retryNanos = options.clock().nanos();
    }

    private void own(long keyspace) {
        id = keyspace;
        hasOwned = true;
    }

    Status status() {
        return status;
    }

    /** Whether this process has ever created or claimed the mirror. */
    boolean hasOwned() {
        return hasOwned;
    }

    boolean isRunning() {
        return isRunning;
    }

    /**
     * Starts a step if there is work and none runs.
     *
     * @param nanos a time before the head was read
     */
    void offer(Head head, long nanos, Workers workers) {
        if (beats.see(head)) {
            isInDoubt = true;
        }
        if (isRunning || options.clock().nanos() - retryNanos < 0) {
            return;
        }
        if (isInDoubt || (session != null && !head.continues(session.source()))) {
            isInDoubt = false;
            session = null;
        }
        if (session != null
                && session.replay().revision() >= head.revision()
                && !upkeep.isDue()
                && !usersUpkeep.isDue()) {
            reach(session, head, nanos);
        } else {
            isRunning = true;
            (session == null ? workers.slow(target.name()) : workers.quick(target.name()))
                    .execute(() -> step(head, nanos));
        }
    }

    /** The source has not answered, so it may return with another history. */
    void lose(String reason) {
        isInDoubt = true;
        beats.report(reason);
    }

    /** The source has no open keyspace of this name. The mirror keeps that as its problem, and no process owns it. */
    CompletableFuture<?> abandon() {
        if (id != 0) {
            options.note(target.name(), "is no longer open in the source. Its mirror keeps its state");
        }
        beats.report("The source has no open keyspace " + target.name() + " any more.");
        source.disconnect();
        return beat(0);
    }

    private void step(Head offered, long offeredNanos) {
        long began = options.clock().nanos();
        try {
            Session current = session;
            if (current == null) {
                resume(began);
            } else {
                advance(current, offered, offeredNanos);
            }
        } catch (RingKvException e) {
            fail(e);
        } catch (RuntimeException e) {
            fail(new RingKvException(
                    ErrorCode.INTERNAL, "The mirror of keyspace " + target.name() + " has failed: " + e, e));
        } finally {
            isRunning = false;
        }
    }

    private void resume(long began) {
        beats.forget();
        users.forget();
        MirrorStart.Result result = start.run(replayFailure);
        replayFailure = "";
        if (result.refusal() != null) {
            stop(result, result.refusal());
            boolean hasCompared = result.sides().relation() == Sides.Relation.FOLLOWS && !result.isFollowedByOther();
            pause(hasCompared ? PAUSE_PER_COMPARISON * (options.clock().nanos() - began) : 0);
            return;
        }
        KeyspaceRecord keyspace = result.sides().target();
        Session verified = new Session(
                keyspace,
                result.sides().source(),
                new Replay(source, target, keyspace, options.owner()),
                new Upkeep(source, target, options, keyspace));
        long nanos = options.clock().nanos();
        Head head = source.head();
        if (head.continues(verified.source())) {
            session = verified;
            upkeep.makeDue();
            usersUpkeep.makeDue();
            advance(verified, head, nanos);
        }
    }

    private void advance(Session current, Head head, long nanos) {
        // The users come first, so that no key arrives long before its protection.
        usersUpkeep.runIfDue(() -> followUsers(current));
        beats.approach(head);
        try {
            current.replay().catchUp(head.revision());
        } catch (DivergedException e) {
            // A promotion may have applied what the source no longer has.
            if (target.describe().getRevision() <= current.replay().revision()) {
                replayFailure = e.sentence();
            }
            throw e;
        }
        upkeep.runIfDue(() -> current.upkeep().run(current.replay(), head));
        reach(current, head, nanos);
        backoff.succeeded();
        if (status.state() != State.FOLLOWING && status.state() != State.STARTING) {
            options.note(
                    target.name(),
                    "has caught up at revision " + current.replay().revision());
        }
        status = new Status(State.FOLLOWING, null);
    }

    /** Users that cannot be read or installed hold up the keys only if those would be open to everybody. */
    private void followUsers(Session current) {
        try {
            if (options.withoutUsers()) {
                users.followWithoutUsers(current.keyspace().getId(), current.source());
            } else {
                users.follow(current.keyspace().getId(), current.source(), options.once());
            }
            usersFailure = "";
        } catch (RingKvException e) {
            // etcd reports a lost connection to one call only, and may then be another one.
            boolean mayHaveChanged = e.code() == ErrorCode.CONDITION_FAILED
                    || (current.source().isEtcd() && e.code() != ErrorCode.SAFETY_REFUSED);
            if (options.once() || mayHaveChanged || users.isExposed() || e.code() == ErrorCode.CLIENT_CLOSED) {
                throw e;
            } else if (usersFailure.isEmpty()) {
                options.note(target.name(), "keeps its former users. " + e.getMessage());
            }
            usersFailure = "Its users are not followed. " + e.getMessage();
        }
    }

    private void reach(Session current, Head head, long nanos) {
        if (head.isFenced() && !head.isFencedBy(current.keyspace().getMirror().getTag())) {
            beats.report("Another mirror has fenced the source, so this one does not see the later writes.");
        } else {
            beats.reach(head, nanos);
            beats.report(usersFailure);
        }
    }

    private void fail(RingKvException cause) {
        boolean wasVerified = session != null;
        session = null;
        // The next step compares the two, and finds out whether the keyspace was promoted, claimed or deleted.
        boolean isExpected = cause instanceof DivergedException
                || Thread.currentThread().isInterrupted()
                || (wasVerified
                        && (cause.code() == ErrorCode.CONDITION_FAILED
                                || cause.code() == ErrorCode.KEYSPACE_NOT_FOUND));
        if (!isExpected) {
            status = new Status(State.WAITING, cause);
            if (beats.report(String.valueOf(cause.getMessage())) && !options.once() && hasOwned) {
                options.note(target.name(), "is waiting. " + cause.getMessage());
            }
        } else if (cause instanceof DivergedException diverged) {
            beats.report(diverged.sentence());
        }
        pause(0);
    }

    private void pause(long leastNanos) {
        retryNanos = options.clock().nanos() + Math.max(leastNanos, TimeUnit.MILLISECONDS.toNanos(backoff.failed()));
    }

    private void stop(MirrorStart.Result result, RingKvException refusal) {
        id = 0;
        Sides sides = result.sides();
        KeyspaceMirror mirror = sides.target().getMirror();
        String problem = String.valueOf(refusal.getMessage());
        beats.report(problem);
        // A process that was only given a wrong source changes nothing.
        boolean isResponsible =
                !result.isFollowedByOther() && (mirror.getOwner() == options.owner() || sides.isAtRecordedAddress());
        boolean isRecorded = mirror.getBeat().getNextMillis() == 0
                && mirror.getBeat().getProblem().equals(Beats.shortened(problem));
        if (Sides.isCopied(sides.target()) && isResponsible && !isRecorded) {
            KeyspaceMirror.Beat.Builder last =
                    mirror.getBeat().toBuilder().clearLagMillis().clearNextMillis();
            target.send(
                    sides.target().getId(),
                    MirrorStep.newBuilder()
                            .setOwner(mirror.getOwner())
                            .setBeat(last.setProblem(Beats.shortened(problem))));
        }
        State state = switch (sides.relation()) {
            case MOVED_HERE -> State.PROMOTED;
            case REVERSED, MOVED_ELSEWHERE -> State.LEFT_OUT;
            case ITSELF, UNUSED, FOLLOWS, FOREIGN, MOVED_THERE, DIVERGED, OCCUPIED -> State.STOPPED;
        };
        status = new Status(state, refusal);
    }

    /**
     * Records that this process lives. A refusal tells a mirror that it was promoted, deleted or claimed, even without
     * its source.
     */
    CompletableFuture<?> beat(long nextMillis) {
        long sentId = id;
        if (sentId == 0) {
            return CompletableFuture.allOf();
        }
        return beats.send(sentId, options.owner(), nextMillis)
                .thenApply(reply -> true)
                .exceptionallyCompose(refusal -> target.calls.describe().thenApply(keyspace -> {
                    if (sentId == id && keyspace.getMirror().getOwner() != options.owner()) {
                        id = 0;
                        isInDoubt = true;
                        noticePromotion(sentId, keyspace);
                    }
                    return false;
                }))
                .exceptionally(unreachable -> false);
    }

    private void noticePromotion(long ownedId, KeyspaceRecord keyspace) {
        if (keyspace.getId() == ownedId && Sides.takesWrites(keyspace)) {
            KeyspaceMirror former = keyspace.getFormerMirror();
            status = former.getForced()
                    ? new Status(
                            State.STOPPED,
                            RingKvException.builder(ErrorCode.KEYSPACE_EXISTS)
                                    .sentence("The keyspace " + target.name() + " was promoted by force, and has"
                                            + " diverged from " + KeyspaceMirrors.describe(former.getSource()))
                                    .advice(
                                            "If the source is lost, stop this process. After a drill, delete the keyspace here so that it is mirrored again")
                                    .build())
                    : new Status(State.PROMOTED, null);
        }
    }

    void close() {
        source.disconnect();
    }
}
