package io.ringkv.server.replica.ledger;

import io.ringkv.common.file.Checksums;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.shardlog.LogFormat;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the ledger file. The format is big-endian: magic "RKLG", format (u16), flags (u16: 1 = stopped
 * cleanly), manager term (i64), boot id (text), number of entries (i32), the entries in order of their groups, and a
 * CRC-32C of all bytes before it. An entry: shard, incarnation (i32), group (16 bytes), state (u8), level (i32),
 * replica epoch, manager term, range start, range end, range epoch, committed floor (i64), reason (text). From feature
 * level 2, 128 is added to the state if a restore revision (i64) follows the reason. A text: length in bytes (u16),
 * UTF-8.
 *
 * <p>Any truncation or flipped bit is detected. An unknown format is rejected.
 */
final class LedgerCodec {
    static final int FORMAT = 1;

    private static final int MAGIC = 0x524b4c47;
    private static final int FLAG_STOPPED_CLEANLY = 1;
    private static final int STATE_FLAG_RESTORE = 0x80;
    private static final int HEADER_BYTES = 4 + 2 + 2 + 8;
    private static final int ENTRY_BYTES = 4 + 4 + 16 + 1 + 4 + 6 * 8;
    private static final int CRC_BYTES = 4;
    private static final int TEXT_LENGTH_BYTES = 2;

    private LedgerCodec() {}

    static byte[] encode(Ledger ledger) {
        byte[] boot = ledger.bootId().getBytes(StandardCharsets.UTF_8);
        int size = HEADER_BYTES + TEXT_LENGTH_BYTES + boot.length + 4 + CRC_BYTES;
        for (LedgerEntry entry : ledger.entries().values()) {
            size += ENTRY_BYTES + TEXT_LENGTH_BYTES + entry.reason().getBytes(StandardCharsets.UTF_8).length;
            size += entry.restoreRevision() == 0 ? 0 : Long.BYTES;
        }
        ByteBuffer out = ByteBuffer.allocate(size);
        out.putInt(MAGIC)
                .putShort((short) FORMAT)
                .putShort((short) (ledger.stoppedCleanly() ? FLAG_STOPPED_CLEANLY : 0))
                .putLong(ledger.managerTerm());
        putText(out, boot);
        out.putInt(ledger.entries().size());
        ledger.entries().values().forEach(entry -> putEntry(out, entry));
        out.putInt(Checksums.crc32c(out.array(), out.position()));
        return out.array();
    }

    private static void putEntry(ByteBuffer out, LedgerEntry entry) {
        UUID group = entry.group().value();
        out.putInt(entry.shard().value())
                .putInt(entry.incarnation())
                .putLong(group.getMostSignificantBits())
                .putLong(group.getLeastSignificantBits())
                .put((byte) (entry.state().number() | (entry.restoreRevision() == 0 ? 0 : STATE_FLAG_RESTORE)))
                .putInt(entry.level())
                .putLong(entry.replicaEpoch())
                .putLong(entry.managerTerm())
                .putLong(entry.range().startExclusive().bits())
                .putLong(entry.range().endInclusive().bits())
                .putLong(entry.rangeEpoch())
                .putLong(entry.committedFloor());
        putText(out, entry.reason().getBytes(StandardCharsets.UTF_8));
        if (entry.restoreRevision() != 0) {
            out.putLong(entry.restoreRevision());
        }
    }

    private static void putText(ByteBuffer out, byte[] text) {
        out.putShort((short) text.length).put(text);
    }

    /** @throws LedgerDamagedException if the bytes are truncated or corrupt, or of another format */
    static Ledger decode(byte[] bytes) throws LedgerDamagedException {
        int end = bytes.length - CRC_BYTES;
        if (end < HEADER_BYTES) {
            throw new LedgerDamagedException("it has " + bytes.length + " bytes");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (in.getInt() != MAGIC) {
            throw new LedgerDamagedException("it does not start with the magic number of a ledger");
        }
        int format = Short.toUnsignedInt(in.getShort());
        if (Checksums.crc32c(bytes, end) != in.getInt(end)) {
            throw new LedgerDamagedException("its checksum does not match");
        }
        if (format != FORMAT) {
            throw new LedgerDamagedException("it has format " + format + " (known: " + FORMAT + ")");
        }
        try {
            return read(in.limit(end));
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            throw new LedgerDamagedException("its contents are invalid: " + e.getMessage());
        }
    }

    /** Names what only a newer release can have written; null if there is nothing, or the bytes are damaged. */
    static @Nullable String newerPart(byte[] bytes) {
        try {
            int level = decode(bytes).entries().values().stream()
                    .mapToInt(LedgerEntry::level)
                    .max()
                    .orElse(0);
            return level > LogFormat.HIGHEST_LEVEL
                    ? "feature level " + level + " (known: up to " + LogFormat.HIGHEST_LEVEL + ")"
                    : null;
        } catch (LedgerDamagedException e) {
            int end = bytes.length - CRC_BYTES;
            ByteBuffer in = ByteBuffer.wrap(bytes);
            boolean isIntact =
                    end >= HEADER_BYTES && in.getInt() == MAGIC && Checksums.crc32c(bytes, end) == in.getInt(end);
            int format = isIntact ? Short.toUnsignedInt(in.getShort()) : 0;
            return format > FORMAT ? "format " + format + " (known: " + FORMAT + ")" : null;
        }
    }

    private static Ledger read(ByteBuffer in) throws LedgerDamagedException {
        int flags = Short.toUnsignedInt(in.getShort());
        long managerTerm = in.getLong();
        String bootId = getText(in);
        int count = in.getInt();
        TreeMap<GroupId, LedgerEntry> entries = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            LedgerEntry entry = getEntry(in);
            entries.put(entry.group(), entry);
        }
        if (in.hasRemaining()) {
            throw new LedgerDamagedException(in.remaining() + " bytes follow its contents");
        }
        return new Ledger(managerTerm, bootId, (flags & FLAG_STOPPED_CLEANLY) != 0, entries);
    }

    private static LedgerEntry getEntry(ByteBuffer in) {
        ShardId shard = new ShardId(in.getInt());
        int incarnation = in.getInt();
        GroupId group = new GroupId(new UUID(in.getLong(), in.getLong()));
        int stateAndFlag = Byte.toUnsignedInt(in.get());
        LedgerEntry.State state = LedgerEntry.State.ofNumber(stateAndFlag & ~STATE_FLAG_RESTORE);
        int level = in.getInt();
        long replicaEpoch = in.getLong();
        long managerTerm = in.getLong();
        TokenRange range = new TokenRange(new Token(in.getLong()), new Token(in.getLong()));
        long rangeEpoch = in.getLong();
        long floor = in.getLong();
        String reason = getText(in);
        return new LedgerEntry(
                shard,
                group,
                incarnation,
                state,
                replicaEpoch,
                managerTerm,
                range,
                rangeEpoch,
                level,
                floor,
                reason,
                (stateAndFlag & STATE_FLAG_RESTORE) == 0 ? 0 : in.getLong());
    }

    private static String getText(ByteBuffer in) {
        byte[] text = new byte[Short.toUnsignedInt(in.getShort())];
        in.get(text);
        return new String(text, StandardCharsets.UTF_8);
    }
}
