package io.ringkv.server.engine;

import io.ringkv.server.disk.DiskSpace;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets one snapshot be written at a time in a process, because it takes a disk and a core; and none for which there may not
 * be room, because one that fails half-way takes from the log the space that it needs. Thread-safe.
 */
public final class SnapshotPermit {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotPermit.class);

    /** Times the state: the snapshot, the store with what it wastes, and what is written meanwhile. */
    private static final int ROOM_FOR_REBUILD = 4;

    private final DiskSpace space;
    private final long reserveBytes;
    private final AtomicBoolean taken = new AtomicBoolean();
    private volatile boolean waitsForRoom;

    /** For a disk that nothing is known of. */
    public SnapshotPermit() {
        this(DiskSpace.UNKNOWN, 0);
    }

    /**
     * For snapshots that are written to this disk.
     *
     * @param reserveBytes a snapshot leaves so much free
     */
    public SnapshotPermit(DiskSpace space, long reserveBytes) {
        this.space = space;
        this.reserveBytes = reserveBytes;
    }

    /**
     * Takes the permit unless somebody has it. Never waits.
     *
     * @param bytes about as large as the snapshot will be
     * @throws IOException if there is no room
     */
    boolean tryTake(long bytes) throws IOException {
        if (!taken.compareAndSet(false, true)) {
            return false;
        }
        if (!hasRoom(bytes)) {
            giveBack();
            throw new IOException("A snapshot of " + bytes + " bytes would leave less than " + reserveBytes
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
                LOG.info("event=snapshots-go-on freeBytes={}", free);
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
     * Whether there is room for a store beside the snapshot, and more.
     *
     * @param bytes of the state
     */
    boolean allowsRebuild(long bytes) {
        return space.totalBytes() == 0
                || (!space.isReadOnly() && space.freeBytes() - ROOM_FOR_REBUILD * bytes >= reserveBytes);
    }

    /** Gives it back. */
    void giveBack() {
        taken.set(false);
    }
}
