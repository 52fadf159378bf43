package io.ringkv.etcd.call;

import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.net.Failures;

/** The errors that etcd's clients recognize by their text. */
public enum EtcdError {
    COMPACTED(Code.OUT_OF_RANGE, "mvcc: required revision has been compacted"),
    FUTURE_REVISION(Code.OUT_OF_RANGE, "mvcc: required revision is a future revision"),
    TTL_TOO_LARGE(Code.OUT_OF_RANGE, "too large lease TTL"),
    EMPTY_KEY(Code.INVALID_ARGUMENT, "key is not provided"),
    KEY_NOT_FOUND(Code.INVALID_ARGUMENT, "key not found"),
    VALUE_PROVIDED(Code.INVALID_ARGUMENT, "value is provided"),
    LEASE_PROVIDED(Code.INVALID_ARGUMENT, "lease is provided"),
    TOO_MANY_OPERATIONS(Code.INVALID_ARGUMENT, "too many operations in txn request"),
    DUPLICATE_KEY(Code.INVALID_ARGUMENT, "duplicate key given in txn request"),
    INVALID_SORT(Code.INVALID_ARGUMENT, "invalid sort option"),
    TOO_LARGE(Code.INVALID_ARGUMENT, "request is too large"),
    NO_USER(Code.INVALID_ARGUMENT, "user name is empty"),
    WRONG_PASSWORD(Code.INVALID_ARGUMENT, "authentication failed, invalid user ID or password"),
    NO_ROLE(Code.INVALID_ARGUMENT, "role name is empty"),
    NO_PERMISSION(Code.INVALID_ARGUMENT, "permission not given"),
    INVALID_AUTH_MANAGEMENT(Code.INVALID_ARGUMENT, "invalid auth management"),
    NO_ROOT_USER(Code.FAILED_PRECONDITION, "root user does not exist"),
    NO_ROOT_ROLE(Code.FAILED_PRECONDITION, "root user does not have root role"),
    USER_EXISTS(Code.FAILED_PRECONDITION, "user name already exists"),
    USER_NOT_FOUND(Code.FAILED_PRECONDITION, "user name not found"),
    ROLE_EXISTS(Code.FAILED_PRECONDITION, "role name already exists"),
    ROLE_NOT_FOUND(Code.FAILED_PRECONDITION, "role name not found"),
    ROLE_NOT_GRANTED(Code.FAILED_PRECONDITION, "role is not granted to the user"),
    PERMISSION_NOT_GRANTED(Code.FAILED_PRECONDITION, "permission is not granted to the role"),
    LEASE_NOT_FOUND(Code.NOT_FOUND, "requested lease not found"),
    LEASE_EXISTS(Code.FAILED_PRECONDITION, "lease already exists"),
    AUTH_DISABLED(Code.FAILED_PRECONDITION, "authentication is not enabled"),
    NO_SPACE(Code.RESOURCE_EXHAUSTED, "mvcc: database space exceeded"),
    CORRUPT(Code.DATA_LOSS, "corrupt cluster"),
    TOO_MANY_REQUESTS(Code.RESOURCE_EXHAUSTED, "too many requests"),
    INVALID_TOKEN(Code.UNAUTHENTICATED, "invalid auth token"),
    PERMISSION_DENIED(Code.PERMISSION_DENIED, "permission denied"),
    NO_LEADER(Code.UNAVAILABLE, "no leader"),
    /** The only error after which a write may have been applied. */
    TIMEOUT(Code.UNAVAILABLE, "request timed out");

    private final Code code;
    private final String text;

    EtcdError(Code code, String text) {
        this.code = code;
        this.text = "etcdserver: " + text;
    }

    public Status status() {
        return code.toStatus().withDescription(text);
    }

    public StatusRuntimeException exception() {
        return status().asRuntimeException();
    }

    public void throwIf(boolean condition) {
        if (condition) {
            throw exception();
        }
    }

    /** An error for which etcd has no text. */
    public static StatusRuntimeException other(Status status, String text) {
        return status.withDescription("ringkv: " + text).asRuntimeException();
    }

    /** The error for bytes that break the protocol, with the code that gRPC prescribes. */
    public static StatusRuntimeException malformed(String reason) {
        return other(Status.INTERNAL, "the request cannot be parsed: " + reason);
    }

    /** Translates any failure of a call. */
    public static Status statusOf(Throwable failure) {
        if (Futures.cause(failure) instanceof StatusRuntimeException known) {
            return known.getStatus();
        }
        RingKvException cause = Failures.of(failure);
        return switch (cause.code()) {
            case HISTORY_GONE -> COMPACTED.status();
            case REVISION_NOT_REACHED -> FUTURE_REVISION.status();
            case KEY_NOT_FOUND -> KEY_NOT_FOUND.status();
            case LEASE_ENDED -> LEASE_NOT_FOUND.status();
            case LEASE_EXISTS -> LEASE_EXISTS.status();
            case USER_NOT_FOUND -> USER_NOT_FOUND.status();
            case ROLE_NOT_FOUND -> ROLE_NOT_FOUND.status();
            case KEYSPACE_CORRUPT -> CORRUPT.status();
            case KEYSPACE_FULL -> NO_SPACE.status();
            case FRAME_TOO_LARGE, VALUE_TOO_LARGE -> TOO_LARGE.status();
            case UNAUTHENTICATED -> INVALID_TOKEN.status();
            case SAFETY_REFUSED ->
                other(Status.FAILED_PRECONDITION, String.valueOf(cause.getMessage()))
                        .getStatus();
            case TXN_TOO_LARGE ->
                other(
                                Status.INVALID_ARGUMENT,
                                "the request compares or replaces too many ranges, or more than 50000 keys or 32 MiB; divide it")
                        .getStatus();
            default -> byFamily(cause);
        };
    }

    private static Status byFamily(RingKvException failure) {
        String text = "ringkv: " + failure.getMessage();
        return switch (failure.family()) {
            case INVALID_ARGUMENT -> Status.INVALID_ARGUMENT.withDescription(text);
            case NOT_FOUND, CONDITION_FAILED -> Status.FAILED_PRECONDITION.withDescription(text);
            case FORBIDDEN -> PERMISSION_DENIED.status();
            case OVERLOADED -> TOO_MANY_REQUESTS.status();
            case READ_ONLY -> NO_SPACE.status();
            case STALE, NOT_LEADER, UNAVAILABLE -> NO_LEADER.status();
            case OUTCOME_UNKNOWN -> TIMEOUT.status();
            case OK, INTERNAL -> Status.INTERNAL.withDescription(text);
        };
    }

    /** Whether a read may succeed if it is sent again. */
    public static boolean isTemporary(Throwable failure) {
        Code code = statusOf(failure).getCode();
        return code == Code.UNAVAILABLE || code == Code.RESOURCE_EXHAUSTED;
    }

    /** Like {@link #isTemporary}, but false if the call itself exceeds a limit. */
    static boolean mayPass(Throwable failure) {
        Status status = statusOf(failure);
        return status.getCode() == Code.UNAVAILABLE || TOO_MANY_REQUESTS.text.equals(status.getDescription());
    }

    /** Whether a status says that the port has no room for a call, or does not serve it. */
    static boolean isRefusal(Status status) {
        return status.getCode() == Code.RESOURCE_EXHAUSTED
                || status.getCode() == Code.UNIMPLEMENTED
                || TOO_MANY_REQUESTS.text.equals(status.getDescription());
    }
}
