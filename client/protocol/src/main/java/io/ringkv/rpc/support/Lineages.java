package io.ringkv.rpc.support;

import io.ringkv.rpc.KeyspaceLineage;
import io.ringkv.rpc.KeyspaceLineage.Origin;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecordOrBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Tells from the records of two keyspaces whether one has the writes of the other. For RingKV's own servers and tools;
 * not API. Pure.
 *
 * <p>An id and an epoch name one sequence of writes. A promotion starts a new epoch, and a restore a new id. Both
 * record the sequence that they continue, and its last revision, as an origin. Names and addresses play no part.
 */
public final class Lineages {
    /** Bounds the record of a keyspace. A forgotten origin only makes a mirror stop where it could have continued. */
    public static final int ORIGINS_MAX = 8;

    private Lineages() {}

    /**
     * The tag of the mirror whose promotion starts the epoch, or 0, and above it the number of recoveries with data
     * loss.
     */
    public static long epochOf(KeyspaceRecordOrBuilder keyspace) {
        KeyspaceMirror mirror = keyspace.hasMirror() ? keyspace.getMirror() : keyspace.getFormerMirror();
        return (long) keyspace.getRecoveries() * KeyspaceMirrors.TAG_LIMIT + mirror.getTag();
    }

    /** The lineage that a keyspace has for its own mirrors. */
    public static KeyspaceLineage of(KeyspaceRecord keyspace) {
        List<Origin> origins = keyspace.getOriginsList();
        if (keyspace.hasMirror()) {
            // Each of its revisions is one of its source's.
            origins = continuing(of(keyspace.getMirror().getSource()), Long.MAX_VALUE);
        } else if (keyspace.hasFormerMirror()) {
            KeyspaceMirror former = keyspace.getFormerMirror();
            origins = continuing(of(former.getSource()), former.getLastRevision());
        }
        return KeyspaceLineage.newBuilder()
                .setId(keyspace.getId())
                .setEpoch(epochOf(keyspace))
                .addAllOrigins(origins)
                .build();
    }

    public static KeyspaceLineage of(KeyspaceMirror.Source source) {
        return source.hasLineage()
                ? source.getLineage()
                : KeyspaceLineage.newBuilder()
                        .setId(source.getHistory() != 0 ? source.getHistory() : source.getId())
                        .build();
    }

    /** The lineage of the writes that a keyspace holds, which for a mirror is that of its source. */
    public static KeyspaceLineage ofState(KeyspaceRecord keyspace) {
        return keyspace.hasMirror() ? of(keyspace.getMirror().getSource()) : of(keyspace);
    }

    /** The origins of a keyspace that continues another one from this revision. */
    static List<Origin> continuing(KeyspaceLineage lineage, long revision) {
        List<Origin> origins = sequences(lineage, revision);
        return origins.subList(Math.max(0, origins.size() - ORIGINS_MAX), origins.size());
    }

    /** The origins of a state, and last its own sequence. */
    private static List<Origin> sequences(KeyspaceLineage lineage, long revision) {
        Origin.Builder own =
                Origin.newBuilder().setId(lineage.getId()).setRevision(revision).setNextRevision(revision);
        if (lineage.hasEpoch()) {
            own.setEpoch(lineage.getEpoch());
        }
        List<Origin> all = upTo(lineage, revision);
        all.add(own.build());
        return all;
    }

    /** A mirror that is still catching up has only a part of its source's origins. */
    private static List<Origin> upTo(KeyspaceLineage lineage, long revision) {
        List<Origin> origins = new ArrayList<>(lineage.getOriginsList());
        long reached = revision;
        for (int at = origins.size() - 1; at >= 0 && reached < origins.get(at).getNextRevision(); at--) {
            reached = Math.min(reached, origins.get(at).getRevision());
            origins.set(at, origins.get(at).toBuilder().setRevision(reached).build());
        }
        return origins;
    }

    /**
     * Whether a later state has all writes of an earlier one.
     *
     * @return the revision of the last of those writes, which is below {@code revision} after a restore that no write
     *     has followed; empty if the later state lacks any
     */
    public static OptionalLong shared(
            KeyspaceLineage earlier, long revision, KeyspaceLineage later, long laterRevision) {
        List<Origin> held = sequences(later, laterRevision);
        List<Origin> wanted = sequences(earlier, revision);
        for (int at = wanted.size() - 1; at >= 0; at--) {
            Origin last = wanted.get(at);
            if (held.stream().anyMatch(each -> isSame(each, last) && each.getRevision() >= last.getRevision())) {
                return OptionalLong.of(last.getRevision());
            } else if (at > 0 && last.getRevision() > wanted.get(at - 1).getNextRevision()) {
                break;
            }
        }
        return OptionalLong.empty();
    }

    /** Whether two lineages have a sequence in common. */
    public static boolean areRelated(KeyspaceLineage one, KeyspaceLineage other) {
        List<Origin> theirs = sequences(other, Long.MAX_VALUE);
        return sequences(one, Long.MAX_VALUE).stream()
                .anyMatch(own -> theirs.stream().anyMatch(each -> each.getId() == own.getId()));
    }

    /** Whether a lineage has passed through the promotion of the mirror with this tag. */
    public static boolean hasEpoch(KeyspaceLineage lineage, int tag) {
        return tag != 0
                && sequences(lineage, Long.MAX_VALUE).stream()
                        .anyMatch(each -> each.getEpoch() % KeyspaceMirrors.TAG_LIMIT == tag);
    }

    private static boolean isSame(Origin one, Origin other) {
        return one.getId() == other.getId()
                && (!one.hasEpoch() || !other.hasEpoch() || one.getEpoch() == other.getEpoch());
    }
}
