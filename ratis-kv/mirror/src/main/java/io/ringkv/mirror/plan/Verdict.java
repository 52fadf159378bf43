package io.ringkv.mirror.plan;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.mirror.plan.Outcome.State;
import io.ringkv.mirror.plan.Sides.Relation;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Words the outcome of a promotion.
 *
 * <p>Invariant: who takes writes follows from what both sides have recorded when the command ends, and never from the
 * steps that it has taken, or from an earlier promotion.
 *
 * @param tag of the mirror that the command has found; 0 if it has found none
 * @param failure what has stopped its attempt, or has kept it from reading a side
 * @param mayBeOpen whether a request to open the keyspace may still take effect
 */
public record Verdict(
        String name, boolean aborts, int tag, @Nullable RingKvException failure, boolean mayBeOpen) {
    /** The detail of a failure which says that no member of etcd can be reached. */
    public static final String IS_DOWN = "isDown";

    private static final String AGAIN = "Run the command again, or add --abort to lift the fence.";

    /** The same with this failure, unless there is an earlier one. */
    public Verdict orFailed(RingKvException cause) {
        return failure != null ? this : new Verdict(name, aborts, tag, cause, mayBeOpen);
    }

    /** The outcome if both sides have answered. */
    public Outcome of(Sides sides) {
        KeyspaceRecord target = sides.target();
        if (isOfOtherCluster(sides)) {
            return failed(
                    State.UNKNOWN,
                    target,
                    (Sides.takesWrites(target) ? describeOpen(target) : describeClosed(target))
                            + " Another cluster than its source has answered. Name its source, or add --force.");
        } else if (Sides.takesWrites(target)) {
            return sides.relation() == Relation.UNUSED && sides.source().takesWrites()
                    ? notMirrored(sides)
                    : ofOpen(sides);
        } else if (mayBeOpen && target.hasMirror()) {
            return withoutTarget();
        }
        Head source = sides.source();
        if (target.hasMirror() && source.takesWrites() && sides.relation() != Relation.FOREIGN) {
            String text = "The source takes writes and has no fence, and the keyspace " + name + " stays its mirror.";
            return aborts && failure == null
                    ? new Outcome(name, State.MIRROR, target, text, ErrorCode.OK)
                    : failed(State.MIRROR, target, text + " Run the command again when the cause is removed.");
        } else if (source.takesWrites()) {
            return notMirrored(sides);
        }
        return failed(State.NO_WRITER, target, describeClosed(target) + " " + describeClosed(source, target));
    }

    private static boolean isOfOtherCluster(Sides sides) {
        KeyspaceMirror.Source recorded = KeyspaceMirrors.sourceOf(sides.target());
        Head source = sides.source();
        if (recorded.getId() == 0 || recorded.getId() == source.source().getId()) {
            return false;
        }
        return source.isEtcd()
                ? sides.relation() != Relation.MOVED_HERE
                : !source.exists() && !recorded.getName().isEmpty();
    }

    private Outcome notMirrored(Sides sides) {
        KeyspaceRecord target = sides.target();
        if (target.hasMirror()) {
            return failed(
                    State.NOT_MIRRORED,
                    target,
                    "The keyspace " + name + " stays a mirror and takes no writes. " + capitalized(sides.source())
                            + " takes writes, but does not continue it.");
        }
        String text = (KeyspaceMirrors.isFenced(target) ? describeClosed(target) + " " : "")
                + "It has no mirror here, and still takes writes in the source.";
        return aborts
                ? new Outcome(name, State.NOT_MIRRORED, target, "Keyspace " + name + ": " + text, ErrorCode.OK)
                : failed(
                        State.NOT_MIRRORED,
                        target,
                        text + " Run ringkv keyspace mirror for it, and then this command again.");
    }

    private Outcome ofOpen(Sides sides) {
        KeyspaceRecord target = sides.target();
        Head source = sides.source();
        Relation relation = sides.relation();
        if (!source.exists()) {
            return promoted(target, "Its source no longer exists.");
        } else if (relation == Relation.REVERSED) {
            return promoted(target, capitalized(source) + " is its mirror now, and takes no writes.");
        } else if (!sides.fencesToSeal().isEmpty()) {
            return failed(
                    State.FORCED,
                    target,
                    describeOpen(target) + " Its source, " + source.describe()
                            + ", has a fence that its tenant can still lift. Run the command again to seal it.");
        } else if (relation == Relation.MOVED_HERE) {
            String risk = sides.wasMovedFromEtcd()
                    ? " An etcd's root can disarm that fence, so stop the source or keep its clients away."
                    : "";
            return promoted(target, "Its source, " + source.describe() + ", is fenced and must stay so." + risk);
        }
        String text = source.takesWrites()
                ? "The keyspace " + name + " and " + source.describe() + " both take writes, and have diverged."
                : "The keyspace " + name + " takes writes, and has diverged from " + source.describe()
                        + ", which takes none but may have some that it lacks.";
        return new Outcome(
                name,
                State.DIVERGED,
                target,
                text + " Send all clients to one side. Save what you need of the other, delete it, and mirror into it.",
                ErrorCode.SAFETY_REFUSED);
    }

    private Outcome promoted(KeyspaceRecord target, String aboutSource) {
        if (aborts) {
            return new Outcome(
                    name,
                    State.PROMOTED,
                    target,
                    "The keyspace " + name + " was promoted and takes writes, so its source must stay fenced. To go"
                            + " back, mirror in the other direction, or restore a snapshot in etcd.",
                    ErrorCode.SAFETY_REFUSED);
        }
        return new Outcome(
                name,
                State.PROMOTED,
                target,
                describeOpen(target) + " " + aboutSource + " Send its clients here now.",
                ErrorCode.OK);
    }

    /** The outcome if only the target has answered. */
    public Outcome withoutSource(KeyspaceRecord target) {
        KeyspaceMirror former = target.getFormerMirror();
        if (!Sides.takesWrites(target)) {
            return mayBeOpen && target.hasMirror()
                    ? withoutTarget()
                    : failed(
                            State.UNKNOWN,
                            target,
                            describeClosed(target) + " The source did not answer"
                                    + (target.getMirror().getAttempt() == 0 ? "." : ", and may be fenced. " + AGAIN)
                                    + (target.hasMirror() ? " If the source is lost, add --force." : ""));
        }
        String source = "Its source, " + KeyspaceMirrors.describe(former.getSource());
        boolean wasPlanned = target.hasFormerMirror() && !former.getForced();
        if (wasPlanned && failure != null && failure.details().containsKey(IS_DOWN)) {
            // An etcd is usually stopped after the move.
            return promoted(target, source + ", cannot be reached, so its fence was not checked: keep it stopped.");
        }
        // Even a sealed fence is gone if the source has been restored since.
        return failed(
                State.UNKNOWN,
                target,
                describeOpen(target) + " The source could not be read, and may take writes too.");
    }

    /** The outcome if the target has not answered. */
    public Outcome withoutTarget() {
        return failed(
                State.UNKNOWN,
                KeyspaceRecord.getDefaultInstance(),
                (mayBeOpen
                                ? "The keyspace " + name + " may have opened, so the source stays fenced. Do not lift"
                                        + " that fence by hand. "
                                : "The cluster of keyspace " + name + " did not answer, and the source may be fenced. ")
                        + AGAIN);
    }

    /**
     * The outcome of a promotion by force, which does not ask the source.
     *
     * @param target null if its cluster has not answered
     * @param deletions those of the name that this cluster has recorded
     */
    public Outcome forced(@Nullable KeyspaceRecord target, List<DeletedKeyspace> deletions) {
        if (target == null || (mayBeOpen && target.hasMirror())) {
            return failed(
                    State.UNKNOWN,
                    KeyspaceRecord.getDefaultInstance(),
                    "The keyspace " + name + " may have opened. Run the command again.");
        }
        String source = KeyspaceMirrors.describe(KeyspaceMirrors.sourceOf(target));
        Optional<String> deleted = NameHistory.deletionOfSource(target, deletions)
                .map(life -> " Its source, " + source + ", was deleted at "
                        + Instant.ofEpochMilli(life.getWallMillis()).truncatedTo(ChronoUnit.SECONDS) + ".");
        if (target.hasMirror() && deleted.isPresent()) {
            return failed(
                    State.NO_WRITER,
                    target,
                    describeClosed(target) + deleted.get() + " Delete the mirror, or open it with ringkv keyspace"
                            + " promote " + name + " --force.");
        } else if (!Sides.takesWrites(target)) {
            return failed(State.UNKNOWN, target, describeClosed(target));
        }
        String text = describeOpen(target)
                + deleted.orElse(" This command has not fenced its source, " + source + ": keep it stopped.");
        return failure != null && failure.code() == ErrorCode.READ_ONLY
                ? failed(State.FORCED, target, "It refuses puts until the disk has room. " + text)
                : new Outcome(name, State.FORCED, target, text, ErrorCode.OK);
    }

    private String describeOpen(KeyspaceRecord target) {
        KeyspaceMirror former = target.getFormerMirror();
        String start = "Keyspace " + name + (former.getTag() == tag ? " was" : " had already been") + " promoted";
        if (!target.hasFormerMirror()) {
            return "Keyspace " + name + " takes the writes.";
        } else if (!former.getForced()) {
            return start + " at revision " + former.getLastRevision() + ", and takes the writes.";
        }
        long equal = KeyspaceMirrors.equalWallMillis(former);
        return start + " by force, and takes writes at revision " + target.getRevision()
                + ". The mirror had reached revision " + former.getLastRevision() + ", had last seen its source at "
                + Math.max(former.getLastRevision(), former.getBeat().getSourceRevision())
                + (equal < 0
                        ? ", and lacks all writes since it was fenced."
                        : ", and has all writes up to "
                                + Instant.ofEpochMilli(equal).truncatedTo(ChronoUnit.SECONDS) + ".");
    }

    private String describeClosed(KeyspaceRecord target) {
        if (target.hasMirror()) {
            return "The keyspace " + name + " stays a mirror and takes no writes.";
        } else if (target.getState() == KeyspaceRecord.State.OPEN) {
            return "The keyspace " + name + " is not a mirror. A later promotion has fenced it, so it takes no writes"
                    + " and may lack some. Mirror from the keyspace that has taken over, or if that is lost, run"
                    + " ringkv keyspace set " + name + " --lift-fence.";
        }
        return "This cluster has no open keyspace " + name + ".";
    }

    private String describeClosed(Head source, KeyspaceRecord target) {
        if (!source.exists()) {
            return target.hasMirror()
                    ? "Its source no longer exists. Delete the mirror, or promote it with --force."
                    : "The source has no such keyspace. If it was deleted there, delete it here too.";
        } else if (!source.isOpen()) {
            return "Its source is being loaded. Run the command again when that has ended.";
        } else if (source.isFencedBy(target.getMirror().getTag())) {
            return "The source is fenced, and takes no writes either. " + AGAIN;
        } else if (source.keyspace().hasMirror()) {
            return "The source is a mirror, and takes no writes either.";
        }
        return "Another one's fence or alarm keeps the source from taking writes."
                + (target.hasMirror() ? "" : " If the keyspace has moved elsewhere or is not needed, delete it there.");
    }

    private static String capitalized(Head source) {
        return (source.isEtcd() ? "" : "The ") + source.describe();
    }

    private Outcome failed(State state, KeyspaceRecord target, String text) {
        if (failure == null) {
            return new Outcome(name, state, target, text, ErrorCode.CONDITION_FAILED);
        }
        String cause = failure.code() == ErrorCode.CLIENT_CLOSED
                ? "The command was interrupted."
                : String.valueOf(failure.getMessage()).replaceFirst("^" + failure.code() + ": ", "");
        return new Outcome(name, state, target, cause + " " + text, failure.code());
    }
}
