package io.ringkv.store.storage.repair;

import io.ringkv.shard.ChangeSet;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.KeyRangeSet;
import io.ringkv.store.storage.table.RecordPage;
import io.ringkv.store.storage.table.Run;
import io.ringkv.store.storage.table.RunWriter;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the entries that make some runs equal to other copies of the records. It fetches only the ranges whose digests
 * differ. Not thread-safe.
 */
final class StorePatch {
    private static final Logger LOG = LoggerFactory.getLogger(StorePatch.class);

    /** Even with the longest keys, the bounds of this many ranges fit into one message. */
    private static final int RANGES_PER_REQUEST = 128;

    /** The ranges that no exact copy could read. */
    final KeyRangeSet unknown = new KeyRangeSet();

    private final List<Run> runs;
    private final List<RepairSource> exact;
    private final List<RepairSource> others;
    private final BiPredicate<byte[], byte[]> accepts;
    private final Set<RepairSource> failed = new HashSet<>();

    /**
     * @param exact the copies at the wanted log position
     * @param others copies at any position, for the {@link #unknown} ranges
     * @param accepts chooses among their records
     */
    StorePatch(
            List<Run> runs, List<RepairSource> exact, List<RepairSource> others, BiPredicate<byte[], byte[]> accepts) {
        this.runs = runs;
        this.exact = exact;
        this.others = others;
        this.accepts = accepts;
    }

    boolean hasFailedExactSource() {
        return exact.stream().anyMatch(failed::contains);
    }

    /** Ranges must ascend. */
    void write(KeyRange range, RunWriter writer) throws IOException {
        StoreCursor records = Run.records(runs, range);
        for (byte[] from = range.from(); KeyRange.isBelow(from, range.end()); ) {
            checkInterrupt();
            List<byte[]> bounds = new ArrayList<>(List.of(from));
            List<Long> digests = new ArrayList<>();
            while (digests.size() < RANGES_PER_REQUEST && KeyRange.isBelow(from, range.end())) {
                StoreCopy.Chunk chunk = StoreCopy.Chunk.read(records, range.end());
                from = chunk.end();
                bounds.add(from);
                digests.add(chunk.digest());
            }
            for (KeyRange differing : differing(bounds, digests)) {
                replace(differing, writer);
            }
        }
    }

    private List<KeyRange> differing(List<byte[]> bounds, List<Long> own) {
        KeyRangeSet differing = KeyRangeSet.of(List.of(new KeyRange(bounds.get(0), bounds.get(own.size()))));
        for (RepairSource source : exact) {
            List<Long> digests = ask(source, () -> source.digests(bounds), List.of());
            for (int at = 0; at < Math.min(digests.size(), own.size()); at++) {
                if (digests.get(at).equals(own.get(at))) {
                    differing.remove(new KeyRange(bounds.get(at), bounds.get(at + 1)));
                }
            }
            if (!digests.isEmpty() && !digests.contains(0L)) {
                break;
            }
        }
        return differing.list();
    }

    private void replace(KeyRange range, RunWriter writer) throws IOException {
        for (KeyRange rest = range; !rest.isEmpty(); ) {
            RecordPage present = RecordPage.read(Run.records(runs, rest), rest);
            RecordPage known = fill(
                    RecordPage.unknown(new KeyRange(rest.from(), present.end())),
                    rest.from(),
                    exact,
                    (key, record) -> true);
            RecordPage wanted = fill(known, rest.from(), others, accepts);
            known.below(wanted.end()).holes().forEach(unknown::add);
            Map<byte[], byte[]> changes = new TreeMap<>(Arrays::compareUnsigned);
            wanted.records().forEach(record -> changes.put(record.getKey(), record.getValue()));
            for (Map.Entry<byte[], byte[]> old : present.below(wanted.end()).records()) {
                changes.compute(
                        old.getKey(),
                        (key, record) -> record == null
                                ? ChangeSet.tombstone()
                                : Arrays.equals(record, old.getValue()) ? null : record);
            }
            for (Map.Entry<byte[], byte[]> change : changes.entrySet()) {
                writer.add(change.getKey(), change.getValue());
            }
            rest = new KeyRange(wanted.end(), rest.end());
        }
    }

    private RecordPage fill(
            RecordPage incomplete, byte[] from, List<RepairSource> sources, BiPredicate<byte[], byte[]> filter) {
        RecordPage page = incomplete;
        for (RepairSource source : sources) {
            if (!page.holes().isEmpty()) {
                KeyRange range = new KeyRange(from, page.end());
                page = page.filledFrom(ask(source, () -> source.read(range), RecordPage.unknown(range)), filter);
            }
        }
        return page;
    }

    private interface Question<T> {
        T ask() throws IOException;
    }

    /** A source that has failed is not asked again, because each question could wait for a timeout. */
    private <T> T ask(RepairSource source, Question<T> question, T otherwise) {
        try {
            return failed.contains(source) ? otherwise : question.ask();
        } catch (IOException e) {
            LOG.info("event=repair-source-failed cause=\"{}\"", e.getMessage());
            failed.add(source);
            return otherwise;
        }
    }

    static void checkInterrupt() throws InterruptedIOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("The repair was interrupted.");
        }
    }
}
