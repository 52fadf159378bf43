package io.ringkv.client.archive;

import io.ringkv.client.archive.Archive.Kind;
import io.ringkv.client.backup.BackupFiles;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.ArchiveRecord;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Which files of an archive were usable at one time: present, and not recorded as damaged. It reads none of them. */
final class Inventory {
    private final Archive archive;
    private final Set<String> damaged;
    private final Map<Kind, BitSet> usable = new EnumMap<>(Kind.class);

    Inventory(Archive archive) {
        this.archive = archive;
        this.damaged = archive.damage.names();
        for (Kind kind : List.of(Kind.BASE, Kind.SEGMENT)) {
            BitSet numbers = archive.numbers(kind);
            damaged.forEach(name -> kind.numberOf(name).ifPresent(numbers::clear));
            usable.put(kind, numbers);
        }
    }

    /** Why the point with this number cannot be restored; null if nothing is known against it. */
    @Nullable
    RingKvException problemOf(int number, ArchiveRecord.Point point) {
        return isDamaged(Kind.POINT, number) ? problem(Kind.POINT, number) : problemOfParts(point);
    }

    /** The same, without regard to the point's own file. */
    @Nullable
    RingKvException problemOfParts(ArchiveRecord.Point point) {
        BitSet lacking = Archive.bases(point);
        lacking.andNot(usable(Kind.BASE));
        if (!lacking.isEmpty()) {
            return problem(Kind.BASE, lacking.nextSetBit(0));
        }
        int segment = usable(Kind.SEGMENT).nextClearBit(Archive.firstSegment(point));
        return segment <= point.getLastSegment() ? problem(Kind.SEGMENT, segment) : null;
    }

    /** Whether a base and its changes up to this segment are usable. */
    boolean has(ArchiveRecord.Base base, int lastSegment) {
        return usable(Kind.BASE).get(base.getNumber())
                && usable(Kind.SEGMENT).nextClearBit(base.getFirstSegment()) > lastSegment;
    }

    private BitSet usable(Kind kind) {
        return Objects.requireNonNull(usable.get(kind));
    }

    private boolean isDamaged(Kind kind, int number) {
        return damaged.contains(archive.file(kind, number).getFileName().toString());
    }

    private RingKvException problem(Kind kind, int number) {
        return isDamaged(kind, number)
                ? BackupFiles.damaged(archive.file(kind, number), "an earlier read has failed")
                : BackupFiles.missing(archive.file(kind, number));
    }
}
