package io.ringkv.raft.storage;

import io.ringkv.raft.LogPosition;
import io.ringkv.raft.RaftIds;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A checksummed copy of the term, vote and last log index that this replica has reported to its peers. It is compared
 * with Ratis' files at startup to detect a damaged {@code raft-meta} or a truncated log. Immutable.
 *
 * <p>Ratis' own files can lose this state without looking damaged: {@code raft-meta} has no checksum, and a truncated
 * log looks like one whose last write was interrupted by a crash.
 *
 * @param term the highest term in which this member has replied
 * @param votedFor the vote in that term; 0 = none
 * @param acknowledged the last acknowledged index, and the term of the acknowledgement. A leader of a later term may
 *     have removed the entry since
 * @param committed index up to which entries are known here to be committed, and so can never be removed; -1 = none
 */
public record AckState(long term, long votedFor, LogPosition acknowledged, long committed) {
    /** Length of a record on disk. */
    static final int BYTES = 4 + 4 + 5 * Long.BYTES + 4;

    /** The state before the first reply. */
    public static final AckState NONE = new AckState(0, 0, LogPosition.NONE, -1);

    private static final int MAGIC = 0x524b5052;
    static final int FORMAT = 1;
    private static final int CRC_AT = BYTES - 4;

    /** After an answer in this term. */
    AckState inTerm(long newTerm) {
        return newTerm <= term ? this : new AckState(newTerm, 0, acknowledged, committed);
    }

    /** After a vote. */
    public AckState voted(long inTerm, long candidate) {
        return inTerm < term ? this : new AckState(inTerm, candidate, acknowledged, committed);
    }

    /** After entries up to an index were acknowledged. */
    public AckState acknowledged(long inTerm, long index) {
        boolean known =
                inTerm < acknowledged.term() || (inTerm == acknowledged.term() && index <= acknowledged.index());
        return known ? this : new AckState(term, votedFor, new LogPosition(inTerm, index), committed);
    }

    /** After entries up to an index became known to be committed. */
    public AckState committed(long index) {
        return index <= committed ? this : new AckState(term, votedFor, acknowledged, index);
    }

    /**
     * Whether Ratis' term and vote agree with this state, so that the member can neither vote twice in a term nor
     * follow a leader of an older term. Every vote for another member is recorded here, but a candidate's vote for
     * itself is not, because it involves no reply. An unrecorded vote for any other member therefore indicates damage.
     *
     * @param self this member
     */
    boolean isConsistentWith(RaftMeta meta, long self) {
        if (meta.term() < term) {
            return false;
        }
        if (meta.term() == term && votedFor != 0) {
            return RaftIds.peer(votedFor).equals(meta.votedFor());
        }
        return meta.votedFor().equals(RaftMeta.NOBODY) || meta.votedFor().equals(RaftIds.peer(self));
    }

    /** Index that the log must reach at least, given the term in {@code raft-meta}. */
    long leastEnd(long metaTerm) {
        // Before a leader of a later term can remove entries, its term is on disk.
        return metaTerm <= acknowledged.term() ? Math.max(committed, acknowledged.index()) : committed;
    }

    /**
     * Big-endian: magic "RKPR", format, term, vote, term and index of the acknowledgement, committed, CRC-32C of all
     * before.
     */
    @SuppressWarnings("ByteBufferBackingArray") // a whole buffer of its own
    void encode(ByteBuffer out) {
        out.clear()
                .putInt(MAGIC)
                .putInt(FORMAT)
                .putLong(term)
                .putLong(votedFor)
                .putLong(acknowledged.term())
                .putLong(acknowledged.index())
                .putLong(committed);
        out.putInt(checksum(out.array()));
    }

    /** Returns null for anything that was not written by {@link #encode}. */
    static @Nullable AckState decode(byte[] bytes) {
        if (formatOf(bytes) != FORMAT) {
            return null;
        }
        ByteBuffer in = ByteBuffer.wrap(bytes).position(2 * Integer.BYTES);
        return new AckState(in.getLong(), in.getLong(), new LogPosition(in.getLong(), in.getLong()), in.getLong());
    }

    /** The format of a record; 0 if it is damaged. */
    static int formatOf(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return bytes.length == BYTES && checksum(bytes) == in.getInt(CRC_AT) && in.getInt() == MAGIC ? in.getInt() : 0;
    }

    private static int checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, CRC_AT);
        return (int) crc.getValue();
    }
}
