package io.ringkv.rpc.support;

import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.text.ListText;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceLineage;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.SavedKeyspace;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * What a backup holds of a keyspace's record, and how a restore brings that back. For RingKV's own servers and tools;
 * not API. Pure.
 *
 * <p>Invariant: a keyspace that refused writes in the backup refuses them from the moment that it is restored, or the
 * restore says why it does not. {@code KeyspaceStateIT} compares each field of the record.
 */
public final class SavedKeyspaces {
    private static final int NAMED_MAX = 20;

    private SavedKeyspaces() {}

    /** What a backup holds of a record, besides its revision and limits. */
    public static SavedKeyspace of(KeyspaceRecord keyspace) {
        SavedKeyspace.Builder saved = SavedKeyspace.newBuilder()
                .setLineage(Lineages.ofState(keyspace))
                .addAllAlarms(keyspace.getAlarmsList())
                .setFencedWallMillis(keyspace.getFencedWallMillis());
        if (keyspace.hasMirror()) {
            KeyspaceMirror mirror = keyspace.getMirror();
            // What is left out belongs to the following process, to a promotion or to a new copy.
            saved.setMirror(mirror.toBuilder()
                    .clearOwner()
                    .clearBeats()
                    .clearBeatWallMillis()
                    .clearTag()
                    .clearAttempt()
                    .clearAttemptId()
                    .clearCopy()
                    .clearParts()
                    .clearRestoreRevision()
                    .setBeat(mirror.getBeat().toBuilder()
                            .clearLagMillis()
                            .clearNextMillis()
                            .clearProblem()
                            .setEqualWallMillis(KeyspaceMirrors.equalWallMillis(mirror))));
        }
        return saved.build();
    }

    /**
     * The part of a saved record that returns when the keyspace {@code original} is restored as {@code name}. A mirror
     * that takes the place of its source is one no longer. The clients of a fenced keyspace or of a mirror's source do
     * not use another name, so a keyspace that gets one takes writes too, and continues no other.
     */
    public static SavedKeyspace returning(SavedKeyspace saved, String original, ShardMap cluster, String name) {
        SavedKeyspace.Builder returning = saved.toBuilder();
        if (!name.equals(original)) {
            if (!saved.getMirror().getSource().getName().equals(name)) {
                // Keyspaces that were filled from one template must not count as each other's continuation.
                returning.clearLineage();
            }
            returning
                    .clearMirror()
                    .clearAlarms()
                    .addAllAlarms(saved.getAlarmsList().stream()
                            .filter(alarm -> KeyspaceMirrors.tagOf(alarm) == 0 || replacesSource(saved, cluster, name))
                            .toList());
        } else if (replacesSource(saved, cluster, name)) {
            returning.clearMirror();
        }
        return returning.build();
    }

    /**
     * The fences that a restored keyspace gets because another one has taken over since it was saved. If it has become
     * a mirror, it has lost its fence, but that mirror's source has taken over. So has its own mirror, if that was
     * promoted. The successor's epoch has the tag of the fence.
     *
     * @param later the records that follow the saved one in its archive, oldest first
     * @param isOwnMirror whether a record is that of a mirror whose source the restored keyspace replaces. Such a
     *     mirror shows that no other keyspace took the writes
     */
    public static List<KeyspaceAlarm> laterFences(
            SavedKeyspace saved, List<SavedKeyspace> later, Predicate<SavedKeyspace> isOwnMirror) {
        List<KeyspaceAlarm> fences = List.of();
        boolean isOfStandby = isOwnMirror.test(saved);
        if ((saved.hasMirror() && !isOfStandby)
                || !KeyspaceMirrors.fencesAmong(saved.getAlarmsList()).isEmpty()) {
            return fences;
        }
        for (SavedKeyspace each : later) {
            if (isOwnMirror.test(each)) {
                isOfStandby = true;
                fences = List.of();
            } else if (each.hasMirror() || (isOfStandby && each.hasLineage())) {
                fences = fences.isEmpty() ? List.of(fenceBefore(each.getLineage())) : fences;
            } else {
                fences = KeyspaceMirrors.fencesAmong(each.getAlarmsList());
            }
        }
        return fences;
    }

    /** The fence of the promotion that has started the epoch of a lineage. */
    private static KeyspaceAlarm fenceBefore(KeyspaceLineage successor) {
        int tag = (int) Math.max(1, successor.getEpoch() % KeyspaceMirrors.TAG_LIMIT);
        return KeyspaceMirrors.alarmOf(
                KeyspaceMirrors.fenceOf(KeyspaceMirror.newBuilder().setTag(tag).build()));
    }

    /**
     * The record of a keyspace at a revision between two saved ones. Alarms and promotions take no revision, so it has
     * only the alarms that lasted until the later record, and is no mirror if the revision is one of its own writes.
     */
    public static SavedKeyspace between(SavedKeyspace earlier, SavedKeyspace later, long revision) {
        List<KeyspaceLineage.Origin> origins = later.getLineage().getOriginsList();
        if (later.hasMirror()) {
            // A fenced keyspace that has become the mirror of its successor has lost its alarms, but takes no writes.
            return earlier;
        } else if (earlier.hasMirror()) {
            boolean isPromoted = !origins.isEmpty()
                    && revision > origins.get(origins.size() - 1).getRevision();
            return isPromoted ? later.toBuilder().clearAlarms().build() : earlier;
        }
        return earlier.toBuilder()
                .clearAlarms()
                .addAllAlarms(earlier.getAlarmsList().stream()
                        .filter(later.getAlarmsList()::contains)
                        .toList())
                .build();
    }

    /** Whether a record is that of a mirror of the keyspace with this name in this cluster. */
    public static boolean replacesSource(SavedKeyspace saved, ShardMap cluster, String name) {
        return saved.getMirror().getSource().getId() == KeyspaceMirrors.idOf(cluster, name);
    }

    /** One sentence for each part that {@link #returning} leaves out. */
    public static List<String> missing(SavedKeyspace saved, String original, ShardMap cluster, String name) {
        SavedKeyspace returning = returning(saved, original, cluster, name);
        List<String> lost = new ArrayList<>();
        if (saved.hasMirror() && !returning.hasMirror() && !replacesSource(saved, cluster, name)) {
            lost.add("was a mirror of "
                    + KeyspaceMirrors.describe(saved.getMirror().getSource()));
        }
        saved.getAlarmsList().stream()
                .filter(alarm -> !returning.getAlarmsList().contains(alarm))
                .map(SavedKeyspaces::describe)
                .distinct()
                .forEach(lost::add);
        return lost.stream()
                .map(state -> "Keyspace " + original + " " + state + ". That does not apply to another name, such as "
                        + name + ".")
                .toList();
    }

    private static String describe(KeyspaceAlarm alarm) {
        return KeyspaceMirrors.tagOf(alarm) != 0
                ? "was fenced"
                : "had the alarm " + (alarm.getCorrupt() ? "CORRUPT" : "NOSPACE");
    }

    /** What the operator must know of the keyspaces that return as mirrors; empty if there are none. */
    public static Optional<String> adviceOnMirrors(List<String> names) {
        return names.isEmpty()
                ? Optional.empty()
                : Optional.of("Restored as mirrors, which take no writes: " + ListText.firstOf(names, NAMED_MAX)
                        + ". Run ringkv keyspace mirror to follow their sources again, or ringkv keyspace promote"
                        + " with --force if those are lost.");
    }

    /**
     * The creation of a keyspace that continues a saved one. A mirror keeps the revisions of its source.
     *
     * @param revision of the saved keyspace
     * @param restoreRevision above all that the saved keyspace can have reached since
     * @param tag a new one for a mirror. With its former tag, it could lift the fence of a promotion that the backup
     *     does not know of
     */
    public static KeyspaceAdminOp.Create.Builder restoring(
            SavedKeyspace saved, long revision, long restoreRevision, int tag, long wallMillis) {
        KeyspaceAdminOp.Create.Builder create =
                KeyspaceAdminOp.Create.newBuilder().setFencedWallMillis(saved.getFencedWallMillis());
        if (!saved.hasMirror()) {
            return create.setLoadRevision(restoreRevision)
                    .addAllOrigins(saved.hasLineage() ? Lineages.continuing(saved.getLineage(), revision) : List.of())
                    .addAllAlarms(saved.getAlarmsList());
        }
        KeyspaceMirror.Builder mirror =
                saved.getMirror().toBuilder().setTag(tag).setRestoreRevision(restoreRevision);
        long equal = mirror.getBeat().getEqualWallMillis();
        mirror.getBeatBuilder().setLagMillis(equal < 0 ? 0 : Math.max(0, wallMillis - equal));
        return create.setLoadRevision(revision).setLacksEvents(true).setMirror(mirror);
    }
}
