package io.ringkv.server.replica;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.shardlog.EntryFormatException;
import io.ringkv.store.salvage.UnrepairedStoreException;
import io.ringkv.store.storage.table.DiskError;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Why a replica is unusable until an operator or the manager acts. Pure.
 *
 * @param code the error that callers get if no other replica can serve them
 * @param reason a description for operators
 */
public record ReplicaFault(ErrorCode code, String reason) {

    /** A heartbeat has one reason for each replica, and must fit into a message. */
    private static final int REASON_CHARS_MAX = 500;

    private static final List<EntryFormatException.Reason> OF_NEWER_RELEASE = List.of(
            EntryFormatException.Reason.UNKNOWN_FORMAT,
            EntryFormatException.Reason.UNKNOWN_FLAGS,
            EntryFormatException.Reason.UNKNOWN_LEVEL,
            EntryFormatException.Reason.UNKNOWN_OPERATION);

    /** Truncates an overlong reason. */
    public ReplicaFault {
        reason = truncate(reason);
    }

    static String truncate(String reason) {
        return reason.length() <= REASON_CHARS_MAX ? reason : reason.substring(0, REASON_CHARS_MAX);
    }

    /**
     * Classifies a failed attempt to open a replica.
     *
     * @param hasRoom whether the disk has the free space that opening requires
     */
    static ReplicaFault ofOpening(Throwable failure, boolean hasRoom) {
        if (failure instanceof UnrepairedStoreException) {
            return new ReplicaFault(ErrorCode.STORE_CORRUPT, String.valueOf(failure.getMessage()));
        }
        Throwable root = failure;
        boolean isIo = failure instanceof IOException;
        while (root.getCause() != null) {
            root = root.getCause();
            isIo |= root instanceof IOException;
        }
        String text = failure.toString();
        String reason = "cannot be opened: " + (text.contains(root.toString()) ? text : text + ": " + root);
        if (!hasRoom || DiskError.of(failure) == DiskError.FULL) {
            return new ReplicaFault(ErrorCode.DISK_FULL, reason);
        }
        return new ReplicaFault(isIo ? ErrorCode.DATA_DIRECTORY_UNREADABLE : ErrorCode.INTERNAL, reason);
    }

    /**
     * Classifies the failure of a state machine.
     *
     * @param diskError null if the store and its disk are not at fault
     */
    static ReplicaFault ofState(String failure, @Nullable DiskError diskError) {
        if (diskError != null) {
            ErrorCode code = switch (diskError) {
                case FULL -> ErrorCode.DISK_FULL;
                case TEMPORARY, DEVICE -> ErrorCode.DATA_DIRECTORY_UNREADABLE;
                case CORRUPT -> ErrorCode.STORE_CORRUPT;
            };
            return new ReplicaFault(code, failure);
        }
        boolean isNewer = OF_NEWER_RELEASE.stream().anyMatch(reason -> failure.contains(reason + ": "));
        return new ReplicaFault(isNewer ? ErrorCode.LOG_ENTRY_UNKNOWN : ErrorCode.INTERNAL, failure);
    }

    /** A replica whose files are gone. If most replicas of a shard are, it needs a forced recovery. */
    public static ReplicaFault ofLoss(String reason) {
        return new ReplicaFault(ErrorCode.QUORUM_LOST, "the replica is lost: " + reason);
    }
}
