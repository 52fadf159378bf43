package io.ringkv.store.disk;

/** Space on the disk of the data directory. */
public interface DiskSpace {

    /** A disk whose size is unknown. */
    DiskSpace UNKNOWN = new DiskSpace() {
        @Override
        public long freeBytes() {
            return 0;
        }

        @Override
        public long totalBytes() {
            return 0;
        }
    };

    /** Bytes still free; 0 when unknown. */
    long freeBytes();

    /** Bytes in total; 0 when unknown. */
    long totalBytes();

    /** How much history each replica may keep; see {@link HistoryRoom}. */
    default long historyRoomBytes() {
        return HistoryRoom.UNKNOWN_DISK_BYTES;
    }

    /** Whether it counts as too full to let data grow. */
    default boolean isReadOnly() {
        return false;
    }
}
