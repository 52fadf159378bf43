package io.ringkv.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.DeletionStep;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.util.HexFormat;

/**
 * What an undo adds to a keyspace, and whether the keyspace takes that. Pure.
 *
 * <p>Invariant: an undo that passes {@link #check} is not stopped by its own writes, which would leave the rest of the
 * deleted values to the next trimming.
 */
record UndoRoom(long dataBytes, long historyBytes) {
    static final UndoRoom NONE = new UndoRoom(0, 0);

    /** A keyspace trims even pinned history that exceeds its limit by more than this. */
    private static final long PINNED_EXCESS_BYTES_MAX = 1L << 30;

    /** What a record stores besides its key, value, revision and lease, and what a lease adds besides its id. */
    private static final int RECORD_BYTES = 4;

    private static final long LEASE_BYTES = 3;

    /** More than the change record of a put stores besides the key. */
    private static final int CHANGE_BYTES = 48;

    /** The least that a deleted key takes in the history. */
    private static final int DELETED_KEY_BYTES_MIN = 16;

    private static final long MIB = 1 << 20;

    /** A bound that needs no reading: the deleted records are in the history. */
    static UndoRoom atMost(KeyspaceRecord keyspace) {
        return new UndoRoom(
                keyspace.getHistoryBytes(), CHANGE_BYTES * keyspace.getHistoryBytes() / DELETED_KEY_BYTES_MIN);
    }

    /** With one more key, which returns at about this revision. */
    UndoRoom plus(Entry key, long revision) {
        long record = RECORD_BYTES
                + CodedOutputStream.computeUInt64SizeNoTag(revision)
                + key.getValue().size()
                + (key.getLease().isEmpty() ? 0 : LEASE_BYTES + key.getLease().size());
        int name = key.getKey().size();
        return new UndoRoom(dataBytes + name + record, historyBytes + name + CHANGE_BYTES);
    }

    boolean fits(KeyspaceRecord keyspace) {
        return fitsQuota(keyspace) && fitsHistory(keyspace);
    }

    private boolean fitsQuota(KeyspaceRecord keyspace) {
        return dataBytes == 0
                || keyspace.getDataBytes() + dataBytes <= keyspace.getLimits().getQuotaBytes();
    }

    private boolean fitsHistory(KeyspaceRecord keyspace) {
        return historyBytes == 0
                || keyspace.getHistoryBytes()
                                + historyBytes
                                - keyspace.getLimits().getHistoryBytes()
                        <= PINNED_EXCESS_BYTES_MAX;
    }

    /** Throws SAFETY_REFUSED with the limits that would be enough. */
    void check(KeyspaceRecord keyspace) {
        if (fits(keyspace)) {
            return;
        }
        throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                .sentence("Nothing was restored, because the keyspace " + keyspace.getName()
                        + (fitsQuota(keyspace)
                                ? " has so much more history than its limit that any write would drop the deleted values"
                                : " would exceed its quota"))
                .advice("Keep its applications stopped, run ringkv keyspace set " + keyspace.getName()
                        + (fitsQuota(keyspace) ? "" : " --quota " + size(keyspace.getDataBytes() + dataBytes))
                        + (fitsHistory(keyspace)
                                ? ""
                                : " --history-size " + size(keyspace.getHistoryBytes() + historyBytes))
                        + ", and repeat the command")
                .build();
    }

    /** Throws the code that the first write would, so that a dry run has the same verdict. */
    static void checkWritable(KeyspaceRecord keyspace, DeletionStep deletion) {
        if (keyspace.hasMirror() || KeyspaceMirrors.isFenced(keyspace)) {
            throw movedAway(keyspace, deletion);
        } else if (keyspace.getAlarmsList().stream().anyMatch(KeyspaceAlarm::getCorrupt)) {
            throw RingKvException.fromWire(ErrorCode.KEYSPACE_CORRUPT.number(), "", 0);
        } else if (keyspace.getAlarmsCount() > 0) {
            throw RingKvException.builder(ErrorCode.KEYSPACE_FULL)
                    .sentence("Nothing was restored, because the keyspace " + keyspace.getName()
                            + " has the alarm NOSPACE")
                    .advice("Run etcdctl alarm disarm, and repeat the command")
                    .build();
        }
    }

    /** A mirror copies the history, but not the records of bulk deletions. */
    private static RingKvException movedAway(KeyspaceRecord keyspace, DeletionStep deletion) {
        // No argument can have a zero byte. The shell ends the start there, so both bounds only widen the range.
        String end = deletion.getEnd().isEmpty()
                ? "--from-key"
                : forShell(deletion.getEnd()).replace("\\x00", "\\x01");
        boolean isMirror = keyspace.hasMirror();
        return RingKvException.builder(isMirror ? ErrorCode.KEYSPACE_MIRRORED : ErrorCode.KEYSPACE_CORRUPT)
                .sentence("Nothing was restored, because the keyspace " + keyspace.getName() + " is "
                        + (isMirror ? "a mirror" : "fenced") + ", and its successor has no record of the deletion")
                .advice("In the successor, read the keys with etcdctl get " + forShell(deletion.getStart()) + " " + end
                        + " --rev " + (deletion.getKeyspaceRevision() - 1)
                        + ", and write them with etcdctl put; docs/operate/undo.md has a script for that")
                .build();
    }

    private static String forShell(ByteString key) {
        String text = key.toStringUtf8();
        if (text.matches("([\\w/][\\w/.:-]*)?")) {
            return "'" + text + "'";
        }
        return "$'" + HexFormat.of().withPrefix("\\x").formatHex(key.toByteArray()) + "'";
    }

    private static String size(long bytes) {
        return (bytes / MIB + 1) + "MiB";
    }
}
