package io.ringkv.mirror.plan;

import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.Lineages;

/**
 * The steps after which a process may apply the revisions of a source to a keyspace.
 *
 * <p>Invariant: the keyspace gives up its state only for a source that continues it, or that the admin has accepted.
 * Nothing is changed before that is known.
 *
 * @param owner the id of the process
 * @param acceptsSource whether the admin has allowed the source to replace the mirror's state
 */
public record FollowPlan(long owner, boolean acceptsSource) {
    /** What the process does next. */
    public enum Step {
        /** Read the keys of both sides for the {@link Evidence}. */
        EXAMINE,
        /** Take the mirror over from a process that has ended. */
        CLAIM,
        /** Turn the fenced keyspace into a mirror of its successor. */
        TURN,
        /** Complete or discard the copy that a process has left. */
        SETTLE_COPY,
        FIRST_COPY,
        /** Replace the state by a later one of the same history. */
        COPY_AGAIN,
        /** Replace the state by that of an accepted source. */
        REPLACE,
        /** Record the source's present identity and address. */
        ADOPT,
        FOLLOW,
        /** Leave the keyspace as it is; see {@link #refusal}. */
        STOP
    }

    /**
     * Chooses the next step.
     *
     * @param replayFails whether the source's next revision could not be applied
     */
    public Step next(Sides sides, Evidence evidence, boolean replayFails) {
        KeyspaceMirror mirror = sides.target().getMirror();
        Step step = switch (sides.relation()) {
            case UNUSED -> Step.FIRST_COPY;
            case MOVED_THERE -> Step.TURN;
            case FOLLOWS -> following(sides, evidence, replayFails);
            case FOREIGN -> foreign();
            case ITSELF, REVERSED, MOVED_HERE, MOVED_ELSEWHERE, DIVERGED, OCCUPIED -> Step.STOP;
        };
        // A mirror that is closed must open again, whatever has become of its source.
        if (mirror.getCopy().getFormerUsers() != 0
                || (step != Step.STOP && step != Step.EXAMINE && (mirror.hasCopy() || mirror.getParts() > 0))) {
            step = Step.SETTLE_COPY;
        }
        boolean changes = step != Step.STOP && step != Step.EXAMINE;
        boolean isClaimed = mirror.getOwner() == owner;
        return changes && sides.target().hasMirror() && !isClaimed ? Step.CLAIM : step;
    }

    private Step following(Sides sides, Evidence evidence, boolean replayFails) {
        return switch (evidence.kind()) {
            case NONE -> Step.EXAMINE;
            case EQUAL -> replayFails ? Step.COPY_AGAIN : adopting(sides);
            case AGREES -> Step.COPY_AGAIN;
            case UNDECIDED ->
                sides.areIdentified() || sides.isProven() || sides.target().getKeys() == 0
                        ? Step.COPY_AGAIN
                        : foreign();
            case LACKS_LATEST -> sides.isProven() ? Step.COPY_AGAIN : foreign();
            case DIFFERS -> foreign();
        };
    }

    private Step foreign() {
        return acceptsSource ? Step.REPLACE : Step.STOP;
    }

    private static Step adopting(Sides sides) {
        KeyspaceMirror.Source recorded = sides.target().getMirror().getSource();
        KeyspaceMirror.Source present = sides.source().source();
        return recorded.equals(present) ? Step.FOLLOW : Step.ADOPT;
    }

    /** The reason for {@link Step#STOP}. */
    public static RingKvException refusal(Sides sides, Evidence evidence) {
        return sides.relation() == Sides.Relation.FOLLOWS ? sides.foreign(evidence.detail()) : sides.refusal();
    }

    /** The source and the beat with which {@link Step#TURN} begins the mirror. */
    public static KeyspaceMirror.Builder turned(Sides sides, long wallMillis) {
        KeyspaceRecord target = sides.target();
        KeyspaceMirror.Builder mirror =
                KeyspaceMirror.newBuilder().setSource(sides.source().source());
        if (sides.sharedRevision().orElseThrow() != target.getRevision()) {
            // A restore has given the keyspace revisions that the source does not have.
            mirror.getSourceBuilder().setHistory(target.getId()).setLineage(Lineages.of(target));
        }
        // The keyspace lacks all writes since its successor has opened.
        KeyspaceMirror successor = sides.source().keyspace().getFormerMirror();
        long equal = successor.getTag() == sides.fenceOfSuccessor() ? KeyspaceMirrors.equalWallMillis(successor) : -1;
        mirror.getBeatBuilder().setEqualWallMillis(equal).setLagMillis(equal < 0 ? 0 : Math.max(0, wallMillis - equal));
        return mirror;
    }
}
