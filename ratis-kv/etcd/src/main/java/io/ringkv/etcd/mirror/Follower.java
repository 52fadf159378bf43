package io.ringkv.etcd.mirror;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.Backoff;
import io.ringkv.etcd.mirror.MirrorSource.Head;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecord.State;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.util.Collections;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one mirror equal to its source, in steps that any thread may run, one at a time.
 *
 * <p>Invariant: after a start or a failure, it applies revisions only once it has compared all keys at the mirror's revision. A source
 * that has gone back in time may have passed that revision again, so the numbers alone prove nothing.
 */
final class Follower {
    private static final long RETRY_MILLIS = 500;
    private static final long RETRY_MILLIS_MAX = 10_000;

    /** A keyspace whose record is unchanged may still have exchanged a lease without keys. */
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(5);

    private static final int PROBLEM_CHARS = 400;

    private final MirrorSource source;
    private final MirrorTarget target;
    private final MirrorCopies copies;
    private final MirrorOptions options;
    private final long owner;
    private final Backoff backoff = new Backoff(RETRY_MILLIS, RETRY_MILLIS_MAX);

    /** The mirror of a process that has ended, as the start has seen it. */
    private final KeyspaceMirror abandoned;

    // The step that runs uses these. Between steps, the thread that starts them may.
    private final RepeatedTask upkeep;
    private @Nullable Replay replay;
    private @Nullable Head maintained;
    private long maintainedNanos;
    private long retryNanos;
    private long compacted;
    private KeyspaceLimits limits = KeyspaceLimits.getDefaultInstance();
    private boolean wantsHistory = true;
    private String divergence = "";

    /** The id of the keyspace, once this process owns it. */
    private volatile long id;

    /** The id of a keyspace that a beat has found deleted or claimed. */
    private volatile long refusedId;

    private volatile boolean isRunning;
    private volatile boolean isInDoubt;
    private volatile boolean hasEnded;
    private volatile long sourceRevision;
    private volatile OptionalLong equalNanos = OptionalLong.empty();
    private volatile String problem = "";
    private volatile @Nullable RingKvException failure;

    Follower(MirrorSource source, MirrorTarget target, MirrorOptions options, long owner, KeyspaceMirror abandoned) {
        this.source = source;
        this.target = target;
        this.copies = new MirrorCopies(source, target);
        this.options = options;
        this.owner = owner;
        this.abandoned = abandoned;
        this.upkeep = new RepeatedTask(options.clock());
        this.retryNanos = options.clock().nanos();
    }

    /** Throws unless a keyspace may follow this source. Whether another process follows it is not checked. */
    static void admit(KeyspaceRecord keyspace, Head head) {
        KeyspaceMirror.Source recorded = keyspace.getMirror().getSource();
        if (keyspace.hasMirror()) {
            if (recorded.getId() != head.source().getId()
                    && !KeyspaceMirrors.describe(recorded).equals(KeyspaceMirrors.describe(head.source()))) {
                throw taken(keyspace, "is a mirror of another source, " + KeyspaceMirrors.describe(recorded));
            }
        } else if (keyspace.getState() == State.OPEN && !isFencedBy(keyspace, head)) {
            if (wasPromoted(keyspace, head)) {
                throw taken(keyspace, "was promoted, and takes writes in place of this source");
            } else if (keyspace.getStoredBytes() > 0) {
                throw taken(keyspace, "has keys, leases or history");
            }
        }
    }

    static boolean wasPromoted(KeyspaceRecord keyspace, Head head) {
        return keyspace.getState() == State.OPEN
                && keyspace.hasFormerMirror()
                && keyspace.getFormerMirror().getSource().getId()
                        == head.source().getId()
                && !isFencedBy(keyspace, head);
    }

    /** Whether the source took over from this keyspace, which may therefore become its mirror. */
    private static boolean isFencedBy(KeyspaceRecord keyspace, Head head) {
        int tag = head.keyspace().getFormerMirror().getTag();
        return tag != 0 && keyspace.getAlarmsList().stream().anyMatch(alarm -> KeyspaceMirrors.tagOf(alarm) == tag);
    }

    private static RingKvException taken(KeyspaceRecord keyspace, String reason) {
        return RingKvException.builder(ErrorCode.KEYSPACE_EXISTS)
                .sentence("The keyspace " + keyspace.getName() + " " + reason)
                .advice("Choose another name, or run ringkv keyspace delete")
                .build();
    }

    static RingKvException followed(KeyspaceRecord keyspace) {
        return RingKvException.builder(ErrorCode.KEYSPACE_EXISTS)
                .sentence("Another process is running the mirror of keyspace " + keyspace.getName())
                .advice("Stop it first")
                .build();
    }

    /**
     * Starts a step if there is work and none runs.
     *
     * @param nanos a time before the head was read
     * @param slow runs the steps that copy or compare all keys, so that they do not delay the other mirrors
     */
    void offer(Head head, long nanos, Executor quick, Executor slow) {
        if (head.revision() < sourceRevision) {
            isInDoubt = true;
        }
        sourceRevision = head.revision();
        if (isRunning || hasEnded || nanos - retryNanos < 0) {
            return;
        }
        if (isInDoubt || (maintained != null && !head.source().equals(maintained.source()))) {
            isInDoubt = false;
            replay = null;
        }
        if (replay != null && replay.revision() >= head.revision() && !upkeep.isDue() && problem.isEmpty()) {
            equalNanos = OptionalLong.of(nanos);
        } else {
            isRunning = true;
            (replay == null ? slow : quick).execute(() -> step(head, nanos));
        }
    }

    /** The source has not answered, so it may return with another history. */
    void lose(String reason) {
        isInDoubt = true;
        problem = reason;
    }

    /** The source has deleted its keyspace. The mirror reports that until it is deleted too, and then this ends and returns true. */
    boolean loseKeyspace() {
        lose("The source has no open keyspace " + target.name() + " any more.");
        boolean ends = !isRunning && !hasEnded && (id == 0 || id == refusedId);
        if (ends) {
            hasEnded = true;
        }
        return ends;
    }

    private void step(Head offered, long offeredNanos) {
        try {
            Head head = offered;
            long nanos = offeredNanos;
            if (replay == null) {
                source.disconnect();
                maintained = null;
                replay = resume();
                if (replay != null) {
                    nanos = options.clock().nanos();
                    head = source.head();
                }
            }
            if (replay != null) {
                advance(replay, head);
                equalNanos = OptionalLong.of(nanos);
                if (!problem.isEmpty() || !divergence.isEmpty()) {
                    note("has caught up at revision " + replay.revision());
                }
                problem = "";
                divergence = "";
                failure = null;
                backoff.succeeded();
                if (options.once()) {
                    hasEnded = true;
                }
            }
        } catch (RingKvException e) {
            fail(e);
        } catch (RuntimeException e) {
            failure = new RingKvException(
                    ErrorCode.INTERNAL, "The mirror of keyspace " + target.name() + " has failed: " + e, e);
            hasEnded = true;
        } finally {
            isRunning = false;
        }
    }

    private void fail(RingKvException cause) {
        if (cause instanceof DivergedException diverged) {
            divergence = diverged.sentence();
            problem = divergence;
        } else if (cause.code() == ErrorCode.CONDITION_FAILED && replay != null) {
            // The keyspace was promoted or claimed, which the next step finds out.
            replay = null;
        } else if (options.once()
                || (cause.code() == ErrorCode.KEYSPACE_EXISTS && id != 0)
                || cause.code() == ErrorCode.CLIENT_CLOSED) {
            failure = cause;
            hasEnded = true;
        } else {
            failure = id == 0 ? cause : null;
            if (!problem.equals(cause.getMessage())) {
                problem = String.valueOf(cause.getMessage());
                note("is waiting. " + problem.replaceFirst("\\.$", ""));
            }
        }
        retryNanos = options.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(backoff.failed());
    }

    private void advance(Replay current, Head head) {
        try {
            current.catchUp(head.revision());
        } catch (DivergedException e) {
            replay = null;
            // A promotion may have applied what the source no longer has.
            if (target.describe().getRevision() <= current.revision()) {
                throw e;
            }
            throw new RingKvException(ErrorCode.UNAVAILABLE, "Another process has advanced the mirror");
        } catch (RingKvException e) {
            isInDoubt = true;
            throw e;
        }
        upkeep.runIfDue(() -> maintain(current, head));
    }

    /** Follows what has no revision: users, leases without keys, compactions and limits. */
    private void maintain(Replay current, Head head) {
        if (!options.withoutUsers()) {
            target.prepareUsers(source.users(false)).run();
        }
        long now = options.clock().nanos();
        if (!head.source().getName().isEmpty() && head.equals(maintained) && now - maintainedNanos < IDLE_NANOS) {
            return;
        }
        boolean wasEqual = current.syncLeases(false);
        long oldest = Math.min(source.oldestFrom(compacted), current.revision());
        if (oldest > compacted) {
            current.compact(oldest);
            compacted = oldest;
        }
        KeyspaceLimits wanted = limitsOf(head);
        if (!limits.toBuilder().mergeFrom(wanted).build().equals(limits)) {
            Waits.result(
                    target.calls.administer(id, KeyspaceAdminOp.newBuilder().setSetLimits(wanted)));
            limits = wanted;
        }
        maintained = head;
        // The shard keeps an ended lease until its keys are gone, so a change is checked again.
        maintainedNanos = wasEqual ? now : now - IDLE_NANOS;
    }

    private KeyspaceLimits limitsOf(Head head) {
        return head.keyspace().getLimits().toBuilder()
                .mergeFrom(options.limits())
                .build();
    }

    /** Claims the keyspace, and makes sure that it is a state of the source. Returns null if the mirror has ended. */
    private @Nullable Replay resume() {
        KeyspaceRecord keyspace = copies.installed();
        if (id != 0 && !keyspace.hasMirror()) {
            if (!endIfPromoted(keyspace)) {
                id = 0;
                equalNanos = OptionalLong.empty();
                throw new RingKvException(ErrorCode.KEYSPACE_EXISTS, "The mirror " + target.name() + " was deleted");
            }
            return null;
        }
        Head head = source.head();
        target.requireOther(head);
        if (wasPromoted(keyspace, head) && endIfPromoted(keyspace)) {
            return null;
        }
        admit(keyspace, head);
        if (isAtOtherAddress(keyspace, head) && !isStateOf(keyspace, head)) {
            throw taken(
                    keyspace,
                    "is a mirror of "
                            + KeyspaceMirrors.describe(keyspace.getMirror().getSource())
                            + ", and this source may be another one. " + divergence);
        }
        keyspace = claim(keyspace, head);
        if (!keyspace.hasMirror() || keyspace.getState() == State.LOADING) {
            keyspace = copyFirst(keyspace, head);
        } else if (isStateOf(keyspace, head)) {
            keyspace = target.discardCopy(keyspace, owner);
            note("continues after revision " + keyspace.getRevision());
        } else {
            problem = "Copying again. " + divergence;
            note("is copied again, and keeps its state until then. " + divergence);
            keyspace = copies.again(keyspace, source.head());
            id = keyspace.getId();
            divergence = "";
            new Replay(source, target, keyspace, owner).compareCounts();
        }
        compacted = Math.max(1, keyspace.getCompacted());
        limits = keyspace.getLimits();
        return new Replay(source, target, keyspace, owner);
    }

    /** Unrelated etcds have one cluster id if they have the same peer URLs, so at a new address only the keys prove the source. */
    private static boolean isAtOtherAddress(KeyspaceRecord keyspace, Head head) {
        Splitter members = Splitter.on(',').trimResults();
        return keyspace.hasMirror()
                && keyspace.getState() == State.OPEN
                && head.source().getName().isEmpty()
                && Collections.disjoint(
                        members.splitToList(keyspace.getMirror().getSource().getAddress()),
                        members.splitToList(head.source().getAddress()));
    }

    private synchronized boolean endIfPromoted(KeyspaceRecord keyspace) {
        boolean isPromoted = keyspace.getState() == State.OPEN && keyspace.hasFormerMirror();
        if (isPromoted && !hasEnded) {
            note("was promoted");
            hasEnded = true;
        }
        return isPromoted;
    }

    private KeyspaceRecord claim(KeyspaceRecord keyspace, Head head) {
        MirrorStep.Claim.Builder claim = MirrorStep.Claim.newBuilder().setMirror(newMirror(head));
        if (keyspace.hasMirror() && keyspace.getMirror().getOwner() == owner) {
            id = keyspace.getId();
            return keyspace;
        } else if (keyspace.hasMirror()) {
            if (id != 0
                    || keyspace.getMirror().getOwner() != abandoned.getOwner()
                    || keyspace.getMirror().getBeats() != abandoned.getBeats()) {
                throw followed(keyspace);
            }
            claim.setBeats(abandoned.getBeats());
        } else if (keyspace.getState() == State.OPEN && isFencedBy(keyspace, head)) {
            claim.setFencedBy(head.keyspace().getFormerMirror().getTag());
        } else {
            return keyspace;
        }
        target.send(keyspace.getId(), MirrorStep.newBuilder().setClaim(claim));
        id = keyspace.getId();
        return target.describe();
    }

    private KeyspaceMirror newMirror(Head head) {
        return KeyspaceMirror.newBuilder()
                .setSource(head.source())
                .setTag(target.random.nextInt(1, KeyspaceMirrors.TAG_LIMIT))
                .setOwner(owner)
                .setWithoutUsers(options.withoutUsers())
                .setBeat(KeyspaceMirror.Beat.newBuilder()
                        .setNextMillis(MirrorRun.BEAT_MILLIS)
                        .setSourceRevision(head.revision()))
                .build();
    }

    private KeyspaceRecord copyFirst(KeyspaceRecord keyspace, Head head) {
        Runnable users = options.withoutUsers() ? () -> {} : target.prepareFirstUsers(source.users(false));
        if (keyspace.hasMirror()) {
            target.copy.delete(keyspace.getId());
            id = 0;
        }
        if (!divergence.isEmpty()) {
            note("is copied again. " + divergence);
            divergence = "";
        }
        KeyspaceRecord created = copies.first(head, newMirror(head), limitsOf(head), wantsHistory, () -> {
            wantsHistory = false;
            id = target.describe().getId();
            users.run();
        });
        // The deletion of a former keyspace of this name may have taken the users with it meanwhile.
        target.forgetUsers();
        note("was copied and verified, and follows " + KeyspaceMirrors.describe(head.source()) + " from revision "
                + created.getRevision());
        return created;
    }

    /** Leaves the reason in {@link #divergence} if it is not. */
    private boolean isStateOf(KeyspaceRecord keyspace, Head head) {
        if (!head.continues(keyspace.getMirror().getSource())) {
            divergence = "The source was restored or replaced";
        } else if (head.revision() < keyspace.getRevision()) {
            divergence = "The source has gone back from revision " + keyspace.getRevision() + " to " + head.revision();
        } else if (divergence.isEmpty()) {
            try {
                new Replay(source, target, keyspace, owner).compare();
            } catch (DivergedException e) {
                divergence = e.sentence();
            }
        }
        return divergence.isEmpty();
    }

    private void note(String text) {
        options.notes().accept("Keyspace " + target.name() + " " + text + ".");
    }

    /** Records that this process lives, and its lag. A refusal tells an idle mirror that it was promoted, deleted or claimed. */
    CompletableFuture<?> beat(long nextMillis) {
        if (id == 0) {
            return CompletableFuture.allOf();
        }
        KeyspaceMirror.Beat.Builder beat = KeyspaceMirror.Beat.newBuilder()
                .setSourceRevision(sourceRevision)
                .setNextMillis(nextMillis)
                .setProblem(Ascii.truncate(problem, PROBLEM_CHARS, "..."));
        equalNanos.ifPresent(nanos ->
                beat.setLagMillis(TimeUnit.NANOSECONDS.toMillis(options.clock().nanos() - nanos)));
        long sentId = id;
        return target.calls
                .mirror(
                        sentId,
                        MirrorStep.newBuilder().setOwner(owner).setBeat(beat).build(),
                        target.random)
                .thenApply(reply -> true)
                .exceptionallyCompose(refusal -> target.calls.describe().thenApply(keyspace -> {
                    if (!endIfPromoted(keyspace)
                            && sentId == id
                            && keyspace.getMirror().getOwner() != owner) {
                        isInDoubt = true;
                        refusedId = sentId;
                    }
                    return false;
                }))
                .exceptionally(unreachable -> false);
    }

    boolean hasEnded() {
        return hasEnded;
    }

    /** What has ended it, or has kept it from creating or claiming its keyspace. */
    @Nullable
    RingKvException failure() {
        return failure;
    }

    void close() {
        source.disconnect();
    }
}
