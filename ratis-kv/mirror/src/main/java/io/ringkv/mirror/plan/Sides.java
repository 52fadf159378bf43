package io.ringkv.mirror.plan;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceLineage;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecord.State;
import io.ringkv.rpc.Timelines.Timeline;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.Lineages;
import java.util.List;
import java.util.OptionalLong;

/**
 * What is recorded on both sides, and how they are related. The target must have been read first, so that it cannot be
 * ahead of a source that it follows.
 *
 * @param name of the target
 * @param id {@linkplain KeyspaceMirrors#idOf the id} that the target has as a source
 */
public record Sides(String name, long id, KeyspaceRecord target, Head source) {
    /** What the target is to the source. */
    public enum Relation {
        /** They are one keyspace. */
        ITSELF,
        /** The source is a mirror of the target. */
        REVERSED,
        /** The target has nothing to lose: it is absent, has never had a key, or has an incomplete first copy. */
        UNUSED,
        /** The target is a mirror, and by the records the source continues its state. */
        FOLLOWS,
        /** The target is a mirror, and has writes that the source lacks. */
        FOREIGN,
        /** The target has taken over all writes of the source, which is still fenced for it. */
        MOVED_HERE,
        /** The source has taken over all writes of the target, which is still fenced for it. */
        MOVED_THERE,
        /** The source is fenced for another keyspace than the target. */
        MOVED_ELSEWHERE,
        /** The two have a common past, and each may have writes that the other lacks. */
        DIVERGED,
        /** The target has keys that have nothing to do with the source. */
        OCCUPIED
    }

    public static boolean takesWrites(KeyspaceRecord keyspace) {
        return keyspace.getState() == State.OPEN && !keyspace.hasMirror() && !KeyspaceMirrors.isFenced(keyspace);
    }

    /** Whether a keyspace is an open mirror, or is fenced. */
    public static boolean isReadOnly(KeyspaceRecord keyspace) {
        return keyspace.getState() == State.OPEN && !takesWrites(keyspace);
    }

    /** Whether a keyspace is a mirror with a complete state, even if that is being replaced. */
    public static boolean isCopied(KeyspaceRecord keyspace) {
        return keyspace.hasMirror()
                && (keyspace.getState() == State.OPEN || keyspace.getMirror().hasCopy());
    }

    /** Whether a restore or an import has created the target, and has not opened it. */
    public boolean isBeingLoaded() {
        return target.getState() == State.LOADING
                && !isCopied(target)
                && (!target.hasMirror() || target.getMirror().getRestoreRevision() != 0);
    }

    public Relation relation() {
        if (source.source().getId() == id) {
            return Relation.ITSELF;
        } else if (isCopied(target)) {
            return sharedRevision().isPresent() && !isMirrored() ? Relation.FOLLOWS : Relation.FOREIGN;
        } else if (isMirrored()) {
            return Relation.REVERSED;
        } else if (hasMovedHere()) {
            return Relation.MOVED_HERE;
        } else if (isUnused() || fenceOfSuccessor() != 0) {
            return source.isFenced() ? Relation.MOVED_ELSEWHERE : isUnused() ? Relation.UNUSED : Relation.MOVED_THERE;
        }
        return Lineages.areRelated(Lineages.of(target), source.lineage()) ? Relation.DIVERGED : Relation.OCCUPIED;
    }

    private boolean isMirrored() {
        return source.keyspace().hasMirror()
                && source.keyspace().getMirror().getSource().getId() == id;
    }

    private boolean isUnused() {
        return target.getState() != State.OPEN
                || (target.getStoredBytes() == 0 && !target.hasFormerMirror() && !KeyspaceMirrors.isFenced(target));
    }

    /** Whether the target's promotion has reached its source through etcd's API. */
    boolean wasMovedFromEtcd() {
        return target.hasFormerMirror()
                && target.getFormerMirror().getSource().getName().isEmpty();
    }

    private boolean hasMovedHere() {
        KeyspaceMirror former = target.getFormerMirror();
        KeyspaceLineage own = Lineages.of(target);
        // A tenant can lift a fence that was raised through etcd's API, write, and raise it again.
        boolean hasLaterWrites = wasMovedFromEtcd() && source.revision() > former.getLastRevision();
        // A planned promotion has seen the source's last revision behind its fence.
        return takesWrites(target)
                && !hasLaterWrites
                && ((source.isFencedBy(former.getTag()) && !former.getForced())
                        || (source.alarms().stream()
                                        .anyMatch(alarm -> Lineages.hasEpoch(own, KeyspaceMirrors.tagOf(alarm)))
                                && Lineages.shared(source.lineage(), source.revision(), own, target.getRevision())
                                        .isPresent()));
    }

    /**
     * The fences that keep the source from taking writes beside the target, if its tenant can still lift them all. A
     * promotion by force leaves them so after a planned one was killed.
     */
    public List<Long> fencesToSeal() {
        List<Long> own = source.alarms().stream()
                .filter(alarm -> !alarm.getByTenant())
                .filter(alarm -> Lineages.hasEpoch(Lineages.of(target), KeyspaceMirrors.tagOf(alarm)))
                .map(KeyspaceAlarm::getMember)
                .toList();
        boolean areUnsealed = source.keyspace().getUnsealedFencesList().containsAll(own);
        return source.isOpen() && areUnsealed && relation() == Relation.MOVED_HERE ? own : List.of();
    }

    /**
     * The tag in the fence of the target that was raised for the source, if the source has all its writes; otherwise 0.
     */
    public int fenceOfSuccessor() {
        if (target.getState() != State.OPEN
                || source.keyspace().hasMirror()
                || sharedRevision().isEmpty()) {
            return 0;
        }
        return target.getAlarmsList().stream()
                .mapToInt(KeyspaceMirrors::tagOf)
                .filter(tag -> Lineages.hasEpoch(source.lineage(), tag))
                .findFirst()
                .orElse(0);
    }

    /** The revision of the target's last write, if the records say that the source has it. */
    public OptionalLong sharedRevision() {
        KeyspaceMirror.Source recorded = target.getMirror().getSource();
        if (target.hasMirror() && recorded.getId() == source.source().getId() && !areIdentified()) {
            return source.revision() >= target.getRevision()
                    ? OptionalLong.of(target.getRevision())
                    : OptionalLong.empty();
        }
        OptionalLong shared = sharedWith(Lineages.ofState(target));
        // A successor that has followed the target's etcd port knows it only by the id that is reported there.
        return shared.isPresent() || target.hasMirror()
                ? shared
                : sharedWith(KeyspaceLineage.newBuilder().setId(id).build());
    }

    private OptionalLong sharedWith(KeyspaceLineage state) {
        return Lineages.shared(state, target.getRevision(), source.lineage(), source.revision());
    }

    /**
     * Whether the records leave no doubt that the source has passed through the mirror's state, even if it was put back
     * from a copy.
     */
    boolean isProven() {
        List<Timeline> timelines = source.keyspace().getTimelinesList();
        for (int at = 0; at < timelines.size(); at++) {
            long end = at + 1 < timelines.size() ? timelines.get(at + 1).getAfterRevision() : source.revision();
            if (timelines.get(at).getId() == target.getMirror().getBeat().getTimeline()
                    && end >= target.getRevision()) {
                return true;
            }
        }
        return isOriginOfSource();
    }

    private boolean isOriginOfSource() {
        KeyspaceLineage later = source.lineage();
        return later.getOriginsCount() > 0
                && Lineages.shared(
                                Lineages.ofState(target),
                                target.getRevision(),
                                later,
                                Math.min(
                                        source.revision(),
                                        later.getOrigins(later.getOriginsCount() - 1)
                                                .getNextRevision()))
                        .isPresent();
    }

    /** False with etcd's API, where an etcd that was rebuilt or is unrelated may report the same id. */
    boolean areIdentified() {
        return target.getMirror().getSource().getHistory() != 0
                && source.source().getHistory() != 0;
    }

    /** Why the target cannot follow the source. For {@link Relation#FOLLOWS}, the cause is in the keys. */
    public RingKvException refusal() {
        String deletion = "run ringkv keyspace delete " + name + " here, and mirror again";
        return switch (relation()) {
            case ITSELF, REVERSED ->
                refusal(
                        ErrorCode.INVALID_ARGUMENT,
                        "The source, " + source.describe() + ", is " + (isMirrored() ? "a mirror of " : "")
                                + "the keyspace " + name + " itself",
                        "Name another source, or the target's cluster with --endpoints");
            case FOLLOWS, FOREIGN -> foreign(difference());
            case MOVED_HERE ->
                refusal(
                        ErrorCode.KEYSPACE_EXISTS,
                        "The keyspace " + name + " was promoted, and takes writes in place of this source",
                        "To go back, mirror in the other direction");
            case MOVED_ELSEWHERE ->
                refusal(
                        ErrorCode.SAFETY_REFUSED,
                        "Another mirror has fenced the source of " + name + ", and may take its writes now",
                        "Follow that keyspace instead. If it was deleted, delete the source too. To use the source again, run "
                                + (source.isEtcd() ? "etcdctl alarm disarm" : "ringkv keyspace set with --lift-fence")
                                + " there");
            case DIVERGED ->
                refusal(
                        ErrorCode.KEYSPACE_EXISTS,
                        "The keyspace " + name + " and " + source.describe()
                                + " have diverged, so each may have writes that the other lacks",
                        "Choose the side to keep, and save what you need of the other. To keep the source, "
                                + deletion);
            case OCCUPIED, UNUSED, MOVED_THERE ->
                refusal(
                        ErrorCode.KEYSPACE_EXISTS,
                        "The keyspace " + name + " has keys, leases or history that did not come from this source",
                        "Choose another name, or " + deletion);
        };
    }

    /** The refusal to take the place of an empty keyspace; see {@link NameHistory#mayHaveOtherOwner}. */
    public RingKvException otherOwner() {
        return refusal(
                ErrorCode.KEYSPACE_EXISTS,
                "The name " + name + " has been used again, so the empty keyspace here may have another owner than "
                        + source.describe(),
                "Choose another name, or run ringkv keyspace delete " + name
                        + " here, and mirror again. If the owner is the same, delete it with --keep-users");
    }

    private String difference() {
        KeyspaceMirror.Source recorded = target.getMirror().getSource();
        if (recorded.getId() != source.source().getId()) {
            return "It is a mirror of another source, " + KeyspaceMirrors.describe(recorded)
                    + (isAtRecordedAddress() ? ", where another cluster answers now" : "");
        } else if (areIdentified() && recorded.getHistory() != source.source().getHistory()) {
            return "The source was deleted, and created again or restored to an earlier state";
        }
        return source.revision() < target.getRevision()
                ? "The source has gone back from revision " + target.getRevision() + " to " + source.revision()
                : "The source was recovered or promoted without some of the mirror's writes";
    }

    /** Whether the source may be an earlier or later state of the mirror's tenant. Unrelated etcds may have one id. */
    public boolean isOfSameTenant() {
        return Lineages.areRelated(Lineages.ofState(target), source.lineage())
                && (!source.isEtcd() || isAtRecordedAddress());
    }

    /** An address is no identity, so this never shows that a source continues the mirror. */
    public boolean isAtRecordedAddress() {
        return KeyspaceMirrors.describe(target.getMirror().getSource()).equals(source.describe());
    }

    /** The refusal to give up the mirror's state. */
    public RingKvException foreign(String reason) {
        return refusal(
                isAtRecordedAddress() ? ErrorCode.SAFETY_REFUSED : ErrorCode.KEYSPACE_EXISTS,
                "The source does not continue the mirror " + name + ", which keeps its " + target.getKeys() + " keys. "
                        + reason,
                "To replace its keys, users and limits by the source's, run ringkv keyspace mirror " + name
                        + " with --accept-source. To use them, promote it with --force");
    }

    static RingKvException refusal(ErrorCode code, String sentence, String advice) {
        return RingKvException.builder(code).sentence(sentence).advice(advice).build();
    }
}
