package io.ringkv.mirror.plan;

import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.KeyspaceRules;
import java.util.List;
import java.util.Optional;

/**
 * What the deletions that both clusters have recorded say about the owners of the two sides.
 *
 * @param rules those of the target's cluster
 * @param sourceLives the deleted keyspaces of the source's name, the latest last
 */
public record NameHistory(Sides sides, AccessRules rules, List<DeletedKeyspace> sourceLives) {
    public NameHistory {
        sourceLives = List.copyOf(sourceLives);
    }

    /**
     * Whether the target may have the keys of a keyspace that ends in the source. A planned promotion has moved its
     * tenant, and a certificate names its keyspace, so neither a successor nor another name counts.
     */
    public static boolean hasCopy(Sides sides) {
        KeyspaceRecord target = sides.target();
        return sides.source().source().getName().equals(sides.name())
                && (Sides.isReadOnly(target)
                        || (Sides.takesWrites(target)
                                && target.getFormerMirror().getForced()));
    }

    /** The record in a copy's own cluster which says that its source was deleted. */
    public static Optional<DeletedKeyspace> deletionOfSource(KeyspaceRecord copy, List<DeletedKeyspace> lives) {
        return lives.stream()
                .filter(life -> KeyspaceRules.hasRemainingCopy(life) && endsSourceOf(copy, life))
                .findFirst();
    }

    /** The end of an origin is not enough: the source may itself be a copy that has outlived its original. */
    private static boolean endsSourceOf(KeyspaceRecord copy, DeletedKeyspace life) {
        KeyspaceMirror.Source recorded = KeyspaceMirrors.sourceOf(copy);
        return recorded.getHistory() != 0 && life.getIdsList().contains(recorded.getHistory());
    }

    /**
     * The lives that the target's cluster must record so that a {@linkplain #hasCopy copy} accepts the certificates of
     * its own tenant, and those of no later one. Empty if there is nothing to change.
     */
    public List<DeletedKeyspace> toRecord() {
        if (!hasCopy(sides)) {
            return List.of();
        } else if (sides.source().exists() && sides.isOfSameTenant()) {
            return sourceLives.stream().dropWhile(life -> !isRestored(life)).toList();
        }
        List<DeletedKeyspace> ended = KeyspaceLives.ofRemainingCopy(sourceLives, KeyspaceLives.idsOf(sides.target()));
        if (ended.isEmpty() || isKnown(last(ended)) || !hasLeft(last(ended))) {
            return List.of();
        }
        // If the source was such a copy too, the later owners of its original stay out.
        return ended.stream()
                .map(life -> sourceLives.stream().anyMatch(each -> isSame(each, life) && each.getCopyRemains())
                        ? life.toBuilder().setCopyRemains(true).build()
                        : life)
                .toList();
    }

    /** Whether the source has taken back a deletion that the copy still refuses certificates for. */
    private boolean isRestored(DeletedKeyspace life) {
        return life.getAccepted()
                && !life.getCopyRemains()
                && ownLives().stream().anyMatch(own -> isSame(own, life) && KeyspaceRules.hasRemainingCopy(own));
    }

    /** Once a copy is open, only an admin changes the record. */
    private boolean isKnown(DeletedKeyspace end) {
        boolean isOpen = Sides.takesWrites(sides.target());
        return ownLives().stream().anyMatch(own -> isSame(own, end) && (isOpen || KeyspaceRules.hasRemainingCopy(own)));
    }

    /**
     * Whether a deletion has ended the tenant. The side that a promotion has left behind is deleted while its tenant
     * lives on, so there only the next owner of the name shows that.
     */
    private boolean hasLeft(DeletedKeyspace end) {
        return sides.source().exists()
                || !isSame(end, last(sourceLives))
                || (sides.target().hasMirror() && endsSourceOf(sides.target(), end) && !end.getWasMirror());
    }

    /**
     * Whether the empty keyspace whose place a first copy would take may have another owner than the source. That holds
     * if the cluster of either side has recorded the end of the other, or if the name has changed hands here and the
     * copy would replace users.
     */
    public boolean mayHaveOtherOwner(boolean replacesUsers) {
        boolean hasUsers = KeyspaceRules.of(rules, sides.name()).getUsersCount() > 0;
        boolean isUnusedDefault = sides.name().equals(KeyspaceMessages.DEFAULT_NAME)
                && !hasUsers
                && KeyspaceRules.rolesInto(rules, sides.name()).isEmpty();
        if (isUnusedDefault || sides.isOfSameTenant()) {
            return false;
        }
        return hasEnded(sides.source().keyspace(), ownLives())
                || hasEnded(sides.target(), sourceLives)
                || (replacesUsers && hasUsers && !ownLives().stream().allMatch(DeletedKeyspace::getAccepted));
    }

    /** Whether these lives refuse the certificates of a keyspace, or of the last one that it continues. */
    public static boolean hasEnded(KeyspaceRecord keyspace, List<DeletedKeyspace> lives) {
        return !KeyspaceLives.ofRemainingCopy(lives, KeyspaceLives.idsOf(keyspace))
                .isEmpty();
    }

    private List<DeletedKeyspace> ownLives() {
        return KeyspaceRules.deleted(rules, sides.name());
    }

    private static boolean isSame(DeletedKeyspace one, DeletedKeyspace other) {
        return one.getWallMillis() == other.getWallMillis();
    }

    private static DeletedKeyspace last(List<DeletedKeyspace> lives) {
        return lives.get(lives.size() - 1);
    }
}
