package io.ringkv.support.archive;

import io.ringkv.client.backup.DataFile;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.support.archive.Archive.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Reads some files of an archive in rounds of small steps, so that damage is found before a restore. Not thread-safe.
 */
final class FileCheck implements AutoCloseable {
    private static final int STEP_BYTES = 128 << 10;

    /** What a small file counts as. */
    private static final int OPENING_BYTES = 16 << 10;

    private static final long ROUND_NANOS_MIN = TimeUnit.MINUTES.toNanos(1);

    private record Numbered(Kind kind, int number) {}

    private final Archive archive;
    private final Supplier<Map<Kind, BitSet>> files;
    private final RandomGenerator random;
    private final FollowEvents events;
    private final Deque<Numbered> round = new ArrayDeque<>();
    private @Nullable Long roundStartNanos;
    private DataFile.Readers readers = new DataFile.Readers();
    private ArchiveFile.@Nullable Reader reader;

    private FileCheck(Archive archive, Supplier<Map<Kind, BitSet>> files, RandomGenerator random, FollowEvents events) {
        this.archive = archive;
        this.files = files;
        this.random = random;
        this.events = events;
    }

    static FileCheck ofAllFiles(Archive archive, RandomGenerator random, FollowEvents events) {
        return new FileCheck(archive, archive::allFiles, random, events);
    }

    /** These files matter most, and a round over all may take days. */
    static FileCheck ofNewestPoint(Archive archive, RandomGenerator random, FollowEvents events) {
        Supplier<Map<Kind, BitSet>> files = () -> archive.newestIntactPoint()
                .map(point -> Archive.filesOf(archive.last(Kind.POINT), point))
                .orElse(Map.of());
        return new FileCheck(archive, files, random, events);
    }

    void step(long nowNanos) {
        if (round.isEmpty() && (roundStartNanos == null || nowNanos - roundStartNanos >= ROUND_NANOS_MIN)) {
            roundStartNanos = nowNanos;
            beginRound();
        }
        for (long bytes = 0; bytes < STEP_BYTES && !round.isEmpty(); ) {
            bytes += advance(round.getFirst());
        }
    }

    /** It begins anywhere, so that a process which is often restarted checks all files too. */
    private void beginRound() {
        List<Numbered> all = new ArrayList<>();
        files.get().forEach((kind, numbers) -> numbers.stream().forEach(number -> all.add(new Numbered(kind, number))));
        Collections.rotate(all, random.nextInt(Math.max(1, all.size())));
        round.addAll(all);
    }

    /** Opens the file or reads one entry, and returns what that counts as. */
    private long advance(Numbered file) {
        try {
            if (reader == null) {
                reader = archive.read(file.kind, file.number, readers);
                return OPENING_BYTES;
            } else if (reader.hasNext()) {
                return DataFile.bytesOf(reader.next());
            } else if (!reader.isAtEnd()) {
                return reader.nextRecord().getSerializedSize();
            }
            archive.damage.clear(archive.file(file.kind, file.number));
        } catch (RingKvException e) {
            // The writer reports damage and missing files, and retention may have deleted this one.
            if (!DamageRecords.isDamage(e) && e.code() != ErrorCode.BACKUP_INCOMPLETE) {
                events.failed(e);
            }
        }
        close();
        round.removeFirst();
        return OPENING_BYTES;
    }

    @Override
    public void close() {
        readers.close();
        readers = new DataFile.Readers();
        reader = null;
    }
}
