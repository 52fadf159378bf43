package io.ringkv.server.frontend;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.rpc.OperationType;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.RequestHeader;
import io.ringkv.server.log.LogOperationType;
import org.jspecify.annotations.Nullable;

/** Validates a request on its own, without any server state. Pure. */
final class RequestChecks {
    private RequestChecks() {}

    /** The operation asked for; null when clients may not ask for it. */
    static @Nullable OperationType clientOperation(int number) {
        OperationType type = OperationType.forNumber(number);
        if (type == null) {
            return null;
        }
        return switch (type) {
            case OPERATION_TYPE_PUT,
                    OPERATION_TYPE_DELETE,
                    OPERATION_TYPE_COMPARE_AND_SET,
                    OPERATION_TYPE_INCREMENT,
                    OPERATION_TYPE_BATCH,
                    OPERATION_TYPE_IDEMPOTENT,
                    OPERATION_TYPE_GET,
                    OPERATION_TYPE_MULTI_GET,
                    OPERATION_TYPE_SCAN,
                    OPERATION_TYPE_OPEN,
                    OPERATION_TYPE_CLOSE,
                    OPERATION_TYPE_RESOLVE,
                    OPERATION_TYPE_TXN,
                    OPERATION_TYPE_GRANT,
                    OPERATION_TYPE_REVOKE,
                    OPERATION_TYPE_SCAN_AT,
                    OPERATION_TYPE_CHANGES,
                    OPERATION_TYPE_VERSIONS,
                    OPERATION_TYPE_LEASES,
                    OPERATION_TYPE_PREPARE,
                    OPERATION_TYPE_COMMIT,
                    OPERATION_TYPE_ABORT,
                    OPERATION_TYPE_DECIDE,
                    OPERATION_TYPE_RENEW,
                    OPERATION_TYPE_RETAIN,
                    OPERATION_TYPE_HOLD,
                    OPERATION_TYPE_CUT,
                    OPERATION_TYPE_RELEASE,
                    OPERATION_TYPE_LOAD,
                    OPERATION_TYPE_END_RESTORE,
                    OPERATION_TYPE_SCAN_LOADED -> type;
            default -> null;
        };
    }

    /** Why this type of operation is refused. */
    static Refusal unsupported(int number) {
        OperationType type = OperationType.forNumber(number);
        String sentence = type == null || type == OperationType.OPERATION_TYPE_UNSPECIFIED
                ? "The operation type is " + Integer.toUnsignedString(number) + ", which this server does not know"
                : "The operation type is " + OperationBody.nameOf(type) + ", which servers send only to themselves";
        return Refusal.of(ErrorCode.OPERATION_UNSUPPORTED, sentence);
    }

    static boolean isRead(OperationType type) {
        return (type.getNumber() >= OperationType.OPERATION_TYPE_GET_VALUE
                        && type.getNumber() < OperationType.OPERATION_TYPE_OPEN_VALUE)
                || type == OperationType.OPERATION_TYPE_SCAN_LOADED;
    }

    /**
     * Checks the header fields.
     *
     * @return what is wrong with them; null when nothing is
     * @throws io.ringkv.common.error.RingKvException when a limit is passed
     */
    static @Nullable Refusal checkHeader(RequestHeader request, OperationType type) {
        LimitChecks.checkRequestTimeoutMillis(request.budgetMillisOrDefault());
        if (request.shard < 1) {
            return Refusal.of(
                    ErrorCode.INVALID_ARGUMENT,
                    "The shard number is " + Integer.toUnsignedString(request.shard) + "; it must be 1 or more");
        }
        if (request.incarnation < 1) {
            return Refusal.of(
                    ErrorCode.INVALID_ARGUMENT,
                    "The incarnation is " + Integer.toUnsignedString(request.incarnation) + "; it must be 1 or more");
        }
        if (request.keyspace != 0) {
            return Refusal.of(
                    ErrorCode.OPERATION_UNSUPPORTED,
                    "The keyspace is " + Long.toUnsignedString(request.keyspace) + "; this release supports only 0");
        }
        if (request.hasRequestKey) {
            return Refusal.of(
                    ErrorCode.OPERATION_UNSUPPORTED,
                    "The request has a request key, which this release does not support");
        }
        return isRead(type) ? checkRead(request) : checkSession(request, type);
    }

    private static @Nullable Refusal checkRead(RequestHeader request) {
        boolean known = request.consistency >= 0 && request.consistency <= 2;
        return known
                ? null
                : Refusal.of(
                        ErrorCode.INVALID_ARGUMENT,
                        "The consistency is " + request.consistency
                                + "; valid values are 0 (linearizable), 1 (session) and 2 (stale)");
    }

    private static @Nullable Refusal checkSession(RequestHeader request, OperationType type) {
        if (!request.hasValidClientId()) {
            return Refusal.of(
                    ErrorCode.INVALID_ARGUMENT,
                    "The client id is not valid; it must have " + RequestHeader.CLIENT_ID_BYTES + " bytes, not all 0");
        }
        if (!logType(type).inSession()) {
            return null;
        }
        boolean isWrite = logType(type).isWrite();
        if (request.session == 0 && (!isWrite || request.clientId == null)) {
            String needed = isWrite ? "a session, or a client id to open one" : "the session to which it applies";
            return Refusal.of(ErrorCode.INVALID_ARGUMENT, OperationBody.nameOf(type) + " needs " + needed);
        }
        if (isWrite && request.sequence == 0) {
            return Refusal.of(
                    ErrorCode.INVALID_ARGUMENT, "The sequence is 0; the writes of a session are numbered from 1");
        }
        if (isWrite && Long.compareUnsigned(request.floor, request.sequence) > 0) {
            return Refusal.of(
                    ErrorCode.INVALID_ARGUMENT,
                    "The floor is " + Long.toUnsignedString(request.floor) + ", above the sequence "
                            + Long.toUnsignedString(request.sequence) + ", whose answer is awaited");
        }
        return null;
    }

    /** The log operation type of an operation that is not a read. */
    static LogOperationType logType(OperationType type) {
        LogOperationType known = LogOperationType.ofNumber(type.getNumber());
        if (known == null) {
            throw new IllegalArgumentException("operation type: " + type + " (expected: a log operation)");
        }
        return known;
    }
}
