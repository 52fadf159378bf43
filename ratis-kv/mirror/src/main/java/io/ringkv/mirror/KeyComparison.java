package io.ringkv.mirror;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import io.ringkv.client.backup.RecordDigest;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.keyspace.KeyspacePager;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.mirror.plan.Evidence;
import io.ringkv.mirror.plan.Sides;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceRecord;
import java.util.Iterator;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys of both sides, to see whether a source continues a mirror. The records cannot prove that: a source
 * that was rebuilt or put back from a copy of its files may have passed the same revision again under the same id.
 */
final class KeyComparison {
    private final Iterator<Entry> mirrored;
    private final long shared;

    /** The first key of the mirror that the source has not passed; null after the last. */
    private @Nullable Entry next;

    private long unchanged;
    private long contradicting;

    /** The latest revision of the mirror that the source's present keys show it to have had. */
    private long witnessed;

    /** The latest revision that has written a key of the mirror which the source has overwritten. */
    private long overwritten;

    /** The latest revision that has written a key of the mirror which the source no longer has. */
    private long missing;

    private KeyComparison(Iterator<Entry> mirrored, long shared) {
        this.mirrored = mirrored;
        this.next = Iterators.getNext(mirrored, null);
        this.shared = shared;
    }

    /** Blocks. */
    static Evidence of(MirrorSource source, MirrorTarget target, Sides sides) {
        KeyspaceRecord keyspace = sides.target();
        long shared = sides.sharedRevision().orElseThrow();
        String cause = "The mirror has the revisions of a restore";
        if (shared == keyspace.getRevision()) {
            try {
                new Replay(source, target, keyspace, 0).compare();
                return Evidence.EQUAL;
            } catch (DivergedException e) {
                if (!e.isCompacted()) {
                    return new Evidence(Evidence.Kind.DIFFERS, e.sentence());
                }
                cause = "The source has compacted revision " + shared;
            }
        }
        KeyComparison comparison = new KeyComparison(keysOf(target, keyspace), shared);
        source.readKeys(source.head().revision(), comparison::add);
        comparison.missWhile(own -> true);
        if (comparison.contradicting > 0) {
            return new Evidence(
                    Evidence.Kind.DIFFERS,
                    "The source has " + comparison.contradicting + " keys from before revision " + (shared + 1)
                            + " that the mirror does not have in that form");
        }
        if (comparison.missing > comparison.witnessed) {
            return new Evidence(
                    Evidence.Kind.LACKS_LATEST,
                    cause + ", and lacks a key of revision " + comparison.missing
                            + ". It has either deleted that, or gone back to before it");
        }
        if (comparison.overwritten > comparison.witnessed) {
            return new Evidence(
                    Evidence.Kind.LACKS_LATEST,
                    cause + ", and has another value in place of that of revision " + comparison.overwritten
                            + ". It has either overwritten that, or gone back to before it");
        }
        return comparison.unchanged > 0
                ? new Evidence(Evidence.Kind.AGREES, cause)
                : new Evidence(Evidence.Kind.UNDECIDED, cause + ", and has none of the mirror's keys unchanged");
    }

    private static Iterator<Entry> keysOf(MirrorTarget target, KeyspaceRecord keyspace) {
        KeyspacePager pages = KeyspacePager.ofKeys(
                target.calls::read, keyspace.getId(), keyspace.getRevision(), KeyspaceMessages.ZERO);
        return Iterators.concat(new AbstractIterator<Iterator<Entry>>() {
            @Override
            protected @Nullable Iterator<Entry> computeNext() {
                return pages.hasNext()
                        ? Waits.result(pages.next()).getEntriesList().iterator()
                        : endOfData();
            }
        });
    }

    private void missWhile(Predicate<Entry> isMissing) {
        while (next != null && isMissing.test(next)) {
            missing = Math.max(missing, next.getModRevision());
            next = Iterators.getNext(mirrored, null);
        }
    }

    /** Takes the present keys of the source in their order. */
    private void add(Entry key) {
        missWhile(own -> KeyspaceMessages.KEY_ORDER.compare(own.getKey(), key.getKey()) < 0);
        if (key.getCreateRevision() > shared) {
            return;
        }
        Entry own = Entry.getDefaultInstance();
        if (next != null && next.getKey().equals(key.getKey())) {
            own = next;
            next = Iterators.getNext(mirrored, null);
        }
        if (key.getModRevision() > shared) {
            boolean follows = own.getCreateRevision() == key.getCreateRevision() && own.getVersion() < key.getVersion();
            contradicting += follows ? 0 : 1;
            witnessed = Math.max(witnessed, key.getCreateRevision());
            overwritten = Math.max(overwritten, own.getModRevision());
        } else if (RecordDigest.EMPTY.plus(own).equals(RecordDigest.EMPTY.plus(key))) {
            unchanged++;
            witnessed = Math.max(witnessed, key.getModRevision());
        } else {
            contradicting++;
        }
    }
}
