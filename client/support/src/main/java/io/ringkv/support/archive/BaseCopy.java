package io.ringkv.support.archive;

import com.google.protobuf.ByteString;
import io.ringkv.client.backup.DataFile;
import io.ringkv.client.backup.KeySource;
import io.ringkv.client.backup.Progress;
import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.rpc.Entry;
import io.ringkv.support.archive.Archive.Kind;
import java.util.Iterator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Copies one source into a base. It always reads at the newest cut or later, so a long copy needs no old history. Not
 * thread-safe.
 */
final class BaseCopy implements AutoCloseable {
    /** A finished base, with the numbers of the cuts between which it was read; 0 for those of an earlier process. */
    record Written(ArchiveRecord.Base description, KeySource source, long firstCut, long lastCut) {
        Written withLastCut(long number) {
            return new Written(description, source, firstCut, number);
        }
    }

    final KeySource source;
    private final ArchiveRecord.Base.Builder description;
    private final ArchiveFile.Writer file;
    private final long firstCut;
    private long lastCut;
    private boolean isAheadOfCut;
    private ByteString copied = ByteString.EMPTY;
    private @Nullable Iterator<Entry> rest;

    BaseCopy(Archive archive, int number, KeySource source, OpenCut cut) {
        this.source = source;
        this.firstCut = cut.number();
        this.lastCut = firstCut;
        this.description = ArchiveRecord.Base.newBuilder()
                .setNumber(number)
                .setSource(source.toMessage())
                .setRevision(Objects.requireNonNull(cut.state().revisions().get(source)))
                .setFirstSegment(cut.firstSegment())
                .setTimeMillis(cut.time().toEpochMilli())
                .setChangeBytes(cut.changeBytes());
        this.file = archive.write(Kind.BASE, number);
        file.add(ArchiveRecord.newBuilder().setBase(description));
    }

    /** Whether this cut is newer than the one at which it has begun or last read. */
    boolean isBefore(OpenCut cut) {
        return lastCut < cut.number();
    }

    /** Whether it can become the base of a source that has had no gap since this cut. */
    boolean mayServe(KeySource other, long sinceCut) {
        return firstCut >= sinceCut && source.contains(other);
    }

    /**
     * Whether it has read a state that was later than the newest cut. Only a cut that begins after its end is then sure
     * to cover it.
     */
    boolean isAheadOfCut() {
        return isAheadOfCut;
    }

    /** Copies one entry, or finishes the base and returns it. After a failed request, it continues at the same key. */
    @Nullable
    Written advance(OpenCut newest, Progress progress) {
        Iterator<Entry> entries = rest != null && lastCut == newest.number()
                ? rest
                : newest.state().scan(source, copied, () -> isAheadOfCut = true);
        lastCut = newest.number();
        rest = null;
        if (!entries.hasNext()) {
            file.commit();
            return new Written(description.setDataBytes(file.dataBytes()).build(), source, firstCut, lastCut);
        }
        Entry entry = entries.next();
        file.add(entry);
        progress.add(1, DataFile.bytesOf(entry));
        copied = entry.getKey();
        rest = entries;
        return null;
    }

    @Override
    public void close() {
        file.close();
    }
}
