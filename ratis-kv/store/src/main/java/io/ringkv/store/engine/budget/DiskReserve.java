package io.ringkv.store.engine.budget;

import com.google.common.base.Supplier;
import com.google.common.base.Suppliers;
import io.ringkv.store.disk.DiskSpace;
import io.ringkv.store.storage.table.Merger;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Denies spare snapshots and merges that may not fit on the disk, because one that fails halfway uses up space that the
 * log needs. Thread-safe.
 */
public final class DiskReserve implements Merger.SpaceCheck {
    private static final Logger LOG = LoggerFactory.getLogger(DiskReserve.class);

    /** Space needed for a merge, as a multiple of its records: the file with its overhead, and concurrent writes. */
    private static final double ROOM_FOR_MERGE = 1.5;

    /**
     * A merge that may use the reserve leaves this part of it, which is enough for the flush of the snapshot that
     * follows.
     */
    private static final int KEPT_FRACTION = 4;

    /** The disk has too little free space for a snapshot or a new store. */
    public static final class NoSpaceException extends IOException {
        private static final long serialVersionUID = 1L;

        NoSpaceException(String message) {
            super(message);
        }
    }

    private final DiskSpace space;
    private final long reserveBytes;

    /**
     * Guava's type, because its Android flavor, which gRPC brings into applications, does not implement that of the
     * JDK.
     */
    private final Supplier<Long> recentRoom = Suppliers.memoizeWithExpiration(this::room, 1, TimeUnit.SECONDS);

    private volatile boolean waitsForRoom;

    /** Does not check disk space. */
    public DiskReserve() {
        this(DiskSpace.UNKNOWN, 0);
    }

    /**
     * Checks this disk.
     *
     * @param reserveBytes free space that a snapshot must leave
     */
    public DiskReserve(DiskSpace space, long reserveBytes) {
        this.space = space;
        this.reserveBytes = reserveBytes;
    }

    /**
     * Refuses a spare snapshot of about this size unless the disk has room for it. A linked one writes little, and
     * needs no check.
     */
    public void requireForSpare(long bytes) throws NoSpaceException {
        long free = space.freeBytes();
        boolean lacksRoom = room() < bytes;
        if (lacksRoom && !waitsForRoom) {
            LOG.warn(
                    "event=snapshots-wait-for-space neededBytes={} freeBytes={} reserveBytes={}",
                    bytes,
                    free,
                    reserveBytes);
        } else if (waitsForRoom && !lacksRoom) {
            LOG.info("event=snapshots-resumed freeBytes={}", free);
        }
        waitsForRoom = lacksRoom;
        if (lacksRoom) {
            throw new NoSpaceException("A snapshot of " + bytes + " bytes would leave less than " + reserveBytes
                    + " bytes free on the disk");
        }
    }

    /** The free space above the reserve a moment ago. Cheap enough to ask after every entry. */
    public long recentRoomBytes() {
        return Objects.requireNonNull(recentRoom.get());
    }

    private long room() {
        return space.totalBytes() == 0 ? Long.MAX_VALUE : space.freeBytes() - reserveBytes;
    }

    /** Refuses a merge into a table with this many bytes of records unless the disk has room for it. */
    @Override
    public void require(long bytes) throws NoSpaceException {
        requireRoomForMerge(bytes, reserveBytes);
    }

    @Override
    public void requireWithReserve(long bytes) throws NoSpaceException {
        requireRoomForMerge(bytes, reserveBytes / KEPT_FRACTION);
    }

    private void requireRoomForMerge(long bytes, long keptBytes) throws NoSpaceException {
        long needed = (long) (ROOM_FOR_MERGE * bytes) + keptBytes;
        if (space.totalBytes() > 0 && space.freeBytes() < needed) {
            throw new NoSpaceException("Merging the store's tables needs " + needed
                    + " free bytes on the disk, which has " + space.freeBytes());
        }
    }

    /** Whether the server refuses writes for lack of space. */
    public boolean isDiskFull() {
        return space.isReadOnly();
    }
}
