package io.ringkv.raft.storage;

import io.ringkv.raft.LogPosition;
import io.ringkv.raft.RaftIds;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * What one member of a group has led others to rely on, and must not forget: the newest term it has answered in, its vote in
 * that term, and how much of the log it has acknowledged. Pure.
 *
 * <p>Ratis' own files hold the same, but may come to hold less without looking damaged: its file of term and vote carries no
 * checksum, and a log that was cut looks like one that a crash has cut. Compared with what was promised, both show.
 *
 * @param term newest term in which anything was said
 * @param votedFor who got the vote of that term; 0 = nobody was given one
 * @param acknowledged last entry said to be in the log, and the term in which that was said. A leader of a later term may have
 *     removed it since
 * @param committed index up to which entries are known to be committed here, which nobody removes; -1 = none
 */
public record AckState(long term, long votedFor, LogPosition acknowledged, long committed) {
    /** Length of a record on disk. */
    static final int BYTES = 4 + 4 + 5 * Long.BYTES + 4;

    /** Nothing was said yet. */
    public static final AckState NONE = new AckState(0, 0, LogPosition.NONE, -1);

    private static final int MAGIC = 0x524b5052;
    private static final int FORMAT = 1;
    private static final int CRC_AT = BYTES - 4;

    /** After an answer in this term. */
    AckState inTerm(long newTerm) {
        return newTerm <= term ? this : new AckState(newTerm, 0, acknowledged, committed);
    }

    /** After a vote. */
    public AckState voted(long inTerm, long candidate) {
        return inTerm < term ? this : new AckState(inTerm, candidate, acknowledged, committed);
    }

    /** After entries up to an index were said to be in the log. */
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
     * Whether a member with this term and vote can keep what was promised: it neither votes again in a term, nor obeys a leader
     * it has renounced. Every vote for another member is promised; one for itself is not, as a candidate gives it without an
     * answer. So a vote that was not promised can only be its own: any other is what damage has made of it.
     *
     * @param self this member
     */
    boolean areKeptBy(RaftMeta meta, long self) {
        if (meta.term() < term) {
            return false;
        }
        if (meta.term() == term && votedFor != 0) {
            return RaftIds.peer(votedFor).equals(meta.votedFor());
        }
        return meta.votedFor().equals(RaftMeta.NOBODY) || meta.votedFor().equals(RaftIds.peer(self));
    }

    /** Index up to which the log must reach, of a member whose file says this term. */
    long leastEnd(long metaTerm) {
        // Before a leader of a later term can remove entries, its term is on disk.
        return metaTerm <= acknowledged.term() ? Math.max(committed, acknowledged.index()) : committed;
    }

    /** Big-endian: magic "RKPR", format, term, vote, term and index of the acknowledgement, committed, CRC-32C of all before. */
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
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length != BYTES
                || checksum(bytes) != in.getInt(CRC_AT)
                || in.getInt() != MAGIC
                || in.getInt() != FORMAT) {
            return null;
        }
        return new AckState(in.getLong(), in.getLong(), new LogPosition(in.getLong(), in.getLong()), in.getLong());
    }

    private static int checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, CRC_AT);
        return (int) crc.getValue();
    }
}
