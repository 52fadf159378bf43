package io.ringkv.store.storage.snapshot;

/** Constants of snapshot format 1. */
final class SnapshotFormat {

    static final int FORMAT = 1;

    /** "RKSNAP" followed by CR LF, which a text-mode copy would change. */
    static final long MAGIC = 0x524b534e41500d0aL;

    /** "RKSNAEND". */
    static final long END_MAGIC = 0x524b534e41454e44L;

    static final int HEADER_BYTES = 128;
    static final int FRAME_BYTES = 20;
    static final int FRAME_CRC_OFFSET = 16;
    static final int TRAILER_BYTES = 96;

    /** A chunk is closed when it has reached this size. */
    static final int CHUNK_BYTES = 64 << 10;

    /** No chunk is larger: a chunk plus the largest item. Keeps a damaged length from asking for all memory. */
    static final int MAX_CHUNK_BYTES = 16 << 20;

    /** Section: records by ascending internal key, which those of {@link #DATA} replace or delete. */
    static final int BASE = 0;

    /** Section: the shard's meta. */
    static final int META = 1;

    /** Section: the Raft configuration, opaque. */
    static final int CONFIGURATION = 2;

    /** Section: sessions with their results. */
    static final int SESSIONS = 3;

    /** Section: records by ascending internal key. */
    static final int DATA = 4;

    /** Section: where each chunk of records starts. */
    static final int INDEX = 5;

    /** Section: the tables that hold the records, in place of {@link #DATA}. */
    static final int TABLES = 6;

    /** Section: the key ranges of the tables that are still in use. */
    static final int SLICES = 7;

    /** Section: {@link VitalRecords}. */
    static final int VITAL = 8;

    /** Frame flag: a reader that does not know the section must not use the file. */
    static final int FLAG_REQUIRED = 1;

    /** Frame flag: ends its section; the payload holds the totals. */
    static final int FLAG_END = 2;

    /**
     * Marks a manifest, so that a build without tables refuses to start instead of taking it for a damaged snapshot.
     */
    static final int HEADER_FLAG_TABLES = 2;

    private SnapshotFormat() {}

    /** Whether a reader must know this section in order to use the file. */
    static boolean isRequired(int section) {
        return section == BASE
                || section == META
                || section == SESSIONS
                || section == DATA
                || section == TABLES
                || section == SLICES;
    }
}
