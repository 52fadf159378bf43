package io.ringkv.server.engine;

import io.ringkv.server.disk.DiskSpace;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Allows one snapshot at a time per process, because writing one keeps a disk and a core busy. It also denies snapshots
 * that may not fit on the disk, because one that fails halfway uses up space that the log needs. Thread-safe.
 */
public final class SnapshotPermit {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotPermit.class);

    /**
     * Space needed for a rebuild, as a multiple of the state size: the snapshot, the store with its overhead, and
     * concurrent writes.
     */
    private static final int ROOM_FOR_REBUILD = 4;

    /** The disk has too little free space for a snapshot or a new store. */
    public static final class NoSpaceException extends IOException {
        private static final long serialVersionUID = 1L;

        NoSpaceException(String message) {
            super(message);
        }
    }

    private final DiskSpace space;
    private final long reserveBytes;
    private final AtomicBoolean taken = new AtomicBoolean();
    private volatile boolean waitsForRoom;

    /** Creates a permit that does not check disk space. */
    public SnapshotPermit() {
        this(DiskSpace.UNKNOWN, 0);
    }

    /**
     * Creates a permit for snapshots written to this disk.
     *
     * @param reserveBytes free space that a snapshot must leave
     */
    public SnapshotPermit(DiskSpace space, long reserveBytes) {
        this.space = space;
        this.reserveBytes = reserveBytes;
    }

    /**
     * Takes the permit if it is free. Never blocks.
     *
     * @param bytes estimated size of the snapshot
     * @throws IOException if there is not enough disk space
     */
    boolean tryTake(long bytes) throws IOException {
        if (!taken.compareAndSet(false, true)) {
            return false;
        }
        if (!hasRoom(bytes)) {
            release();
            throw new NoSpaceException("A snapshot of " + bytes + " bytes would leave less than " + reserveBytes
                    + " bytes free on the disk");
        }
        return true;
    }

    private boolean hasRoom(long bytes) {
        long free = space.freeBytes();
        boolean room = space.totalBytes() == 0 || free - bytes >= reserveBytes;
        if (room == waitsForRoom) {
            waitsForRoom = !room;
            if (room) {
                LOG.info("event=snapshots-resumed freeBytes={}", free);
            } else {
                LOG.warn(
                        "event=snapshots-wait-for-space neededBytes={} freeBytes={} reserveBytes={}",
                        bytes,
                        free,
                        reserveBytes);
            }
        }
        return room;
    }

    /**
     * Whether there is enough disk space to build a new store in addition to the snapshot.
     *
     * @param bytes size of the state
     */
    boolean allowsRebuild(long bytes) {
        return !space.isReadOnly() && hasRoomForRebuild(bytes);
    }

    /** The same for a compaction, which must also work on a read-only server. */
    boolean hasRoomForRebuild(long bytes) {
        return space.totalBytes() == 0 || space.freeBytes() - ROOM_FOR_REBUILD * bytes >= reserveBytes;
    }

    /** Says why {@link #hasRoomForRebuild} is false. */
    NoSpaceException noRoomForRebuild(long bytes) {
        return new NoSpaceException("Rebuilding the store needs " + (ROOM_FOR_REBUILD * bytes + reserveBytes)
                + " free bytes on the disk, which has " + space.freeBytes());
    }

    /** Releases the permit. */
    void release() {
        taken.set(false);
    }
}
