package io.ringkv.client.backup;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import com.google.protobuf.ByteString;
import io.ringkv.rpc.Entry;
import java.util.Comparator;
import java.util.Iterator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The difference between two sequences of records in key order: the records that are new or differ, and for each
 * deleted key an entry with the version 0. A keyspace's leases have no key, come first, and are never taken from the
 * base. Pure.
 *
 * <p>Invariant: {@link #apply} gives exactly the records that a {@link Finder} was given, if both get the same base.
 */
public final class Changes {
    public static final Comparator<Entry> KEY_ORDER =
            Comparator.comparing(Entry::getKey, ByteString.unsignedLexicographicalComparator());

    private Changes() {}

    /** Takes the records in order, and passes on the changes. */
    static final class Finder {
        private final PeekingIterator<Entry> base;
        private final Consumer<Entry> changes;

        Finder(Iterator<Entry> base, Consumer<Entry> changes) {
            this.base = keysOf(base);
            this.changes = changes;
        }

        void add(Entry record) {
            while (base.hasNext() && KEY_ORDER.compare(base.peek(), record) < 0) {
                delete(take(base));
            }
            boolean isInBase = base.hasNext() && KEY_ORDER.compare(base.peek(), record) == 0;
            if (!isInBase || !take(base).equals(record)) {
                changes.accept(record);
            }
        }

        void finish() {
            base.forEachRemaining(this::delete);
        }

        private void delete(Entry former) {
            changes.accept(Entry.newBuilder().setKey(former.getKey()).build());
        }
    }

    private static Entry take(Iterator<Entry> entries) {
        return entries.next();
    }

    private static PeekingIterator<Entry> keysOf(Iterator<Entry> base) {
        return Iterators.peekingIterator(
                Iterators.filter(base, entry -> !entry.getKey().isEmpty()));
    }

    /** The records of a base after the changes. */
    public static Iterator<Entry> apply(Iterator<Entry> base, Iterator<Entry> changes) {
        PeekingIterator<Entry> older = keysOf(base);
        PeekingIterator<Entry> newer = Iterators.peekingIterator(changes);
        return new AbstractIterator<>() {
            @Override
            protected @Nullable Entry computeNext() {
                while (newer.hasNext()) {
                    int order = older.hasNext() ? KEY_ORDER.compare(older.peek(), newer.peek()) : 1;
                    if (order < 0) {
                        return older.next();
                    } else if (order == 0) {
                        older.next();
                    }
                    Entry change = take(newer);
                    if (change.getVersion() != 0) {
                        return change;
                    }
                }
                return older.hasNext() ? older.next() : endOfData();
            }
        };
    }
}
