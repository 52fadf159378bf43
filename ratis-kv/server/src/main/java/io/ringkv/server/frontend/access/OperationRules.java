package io.ringkv.server.frontend.access;

import com.google.common.collect.Streams;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.ringkv.auth.rules.IdempotencyClaim;
import io.ringkv.auth.rules.Requirement;
import io.ringkv.auth.rules.Rights;
import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.CompareAndSetOp;
import io.ringkv.rpc.IdempotentOp;
import io.ringkv.rpc.LeasesOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.RetainOp;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.RequestHeader;
import io.ringkv.shard.keys.KeyAccess;
import io.ringkv.shard.keys.OperationKeys;
import java.util.Arrays;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides whether a user may send an operation: by its type, and then by its {@link OperationKeys}. Pure. */
public final class OperationRules {

    private final Rights rights;
    private final RequestHeader request;
    private final OperationBody body;

    private OperationRules(Rights rights, RequestHeader request, OperationBody body) {
        this.rights = rights;
        this.request = request;
        this.body = body;
    }

    /** The right that the user lacks for a valid operation; null if it is allowed. */
    public static @Nullable String missing(
            Rights rights, OperationType type, RequestHeader request, OperationBody body) {
        if (rights.meets(Requirement.MEMBER)) {
            return null;
        }
        OperationRules rules = new OperationRules(rights, request, body);
        String role = rules.missingRole(type);
        return role != null ? role : rules.missingForKeys(type);
    }

    /** Has no default branch, so that a new type does not compile without a rule. */
    private @Nullable String missingRole(OperationType type) {
        return switch (type) {
            // The rights on their keys, ranges and leases decide.
            case OPERATION_TYPE_GET, OPERATION_TYPE_MULTI_GET, OPERATION_TYPE_SCAN, OPERATION_TYPE_SCAN_AT -> null;
            case OPERATION_TYPE_COUNT, OPERATION_TYPE_CHANGES, OPERATION_TYPE_VERSIONS, OPERATION_TYPE_AWAIT_LOCK ->
                null;
            case OPERATION_TYPE_PUT, OPERATION_TYPE_DELETE, OPERATION_TYPE_COMPARE_AND_SET, OPERATION_TYPE_INCREMENT ->
                null;
            case OPERATION_TYPE_BATCH, OPERATION_TYPE_IDEMPOTENT, OPERATION_TYPE_DELETE_RANGE -> null;
            case OPERATION_TYPE_TXN, OPERATION_TYPE_PREPARE, OPERATION_TYPE_CLAIM, OPERATION_TYPE_SET_EXPIRY -> null;
            case OPERATION_TYPE_GRANT, OPERATION_TYPE_RENEW, OPERATION_TYPE_REVOKE -> null;
            // The id of a transaction contains that of a session, which cannot be guessed.
            case OPERATION_TYPE_COMMIT, OPERATION_TYPE_ABORT -> null;
            // Its result has only what the user may read.
            case OPERATION_TYPE_DELETIONS -> null;
            // Ownership keeps a user to its own sessions.
            case OPERATION_TYPE_OPEN, OPERATION_TYPE_CLOSE, OPERATION_TYPE_RESOLVE -> null;
            // A list leaves out the leases of others. A lookup by id reveals only the TTL.
            case OPERATION_TYPE_LEASES -> message(LeasesOp.class).hasEndedSince() ? admin() : null;
            case OPERATION_TYPE_RETAIN -> isPlain(message(RetainOp.class)) ? null : admin();
            case OPERATION_TYPE_HOLD, OPERATION_TYPE_CUT, OPERATION_TYPE_RELEASE, OPERATION_TYPE_SET_TTL_CLOCK ->
                admin();
            case OPERATION_TYPE_LOAD, OPERATION_TYPE_END_RESTORE, OPERATION_TYPE_SCAN_LOADED -> admin();
            case OPERATION_TYPE_KEYSPACE_READ,
                    OPERATION_TYPE_KEYSPACE_WRITE,
                    OPERATION_TYPE_KEYSPACE_RENEW,
                    OPERATION_TYPE_KEYSPACE_ADMIN -> admin();
            case OPERATION_TYPE_UNSPECIFIED,
                    OPERATION_TYPE_EXPIRE,
                    OPERATION_TYPE_CREATE_SHARD,
                    OPERATION_TYPE_FENCE,
                    OPERATION_TYPE_SET_LEVEL,
                    OPERATION_TYPE_SPLIT_BEGIN,
                    OPERATION_TYPE_SPLIT_END,
                    OPERATION_TYPE_MERGE_FREEZE,
                    OPERATION_TYPE_MERGE_ABSORB,
                    OPERATION_TYPE_DECIDE,
                    OPERATION_TYPE_FORGET,
                    OPERATION_TYPE_REJECT,
                    OPERATION_TYPE_FORBID_RENEWAL,
                    OPERATION_TYPE_EXPIRE_KEYS,
                    OPERATION_TYPE_TRIM,
                    OPERATION_TYPE_PURGE,
                    OPERATION_TYPE_VERIFY,
                    OPERATION_TYPE_RESTORE_MARK,
                    UNRECOGNIZED -> "to be a server or manager";
        };
    }

    private @Nullable String missingForKeys(OperationType type) {
        MessageBody parsed = body.parsed();
        if (parsed != null) {
            OperationKeys used = parsed.keys();
            return first(Streams.concat(
                    used.ranges().stream().map(this::range),
                    used.keys().stream().map(this::key),
                    used.leases().stream()
                            .filter(lease -> lease.access().writes())
                            .map(lease -> lease(lease.id()))));
        }
        if (type == OperationType.OPERATION_TYPE_SCAN) {
            return range(body.scan().range().span(), false);
        }
        String missing = null;
        for (int i = 0; i < body.keyCount() && missing == null; i++) {
            missing = key(request.frame, body.keyOffset(i), body.keyLength(i), body.keyAccess(i));
        }
        return missing != null && type == OperationType.OPERATION_TYPE_IDEMPOTENT && isIdempotencyClaim()
                ? null
                : missing;
    }

    private boolean isIdempotencyClaim() {
        CompareAndSetOp write = parse(IdempotentOp.parser()).getCompareAndSet();
        return IdempotencyClaim.matches(write.getKey(), write.getExpectedRevision());
    }

    private @Nullable String key(OperationKeys.Key key) {
        byte[] bytes = key.key().toByteArray();
        if (key.isPrefix()) {
            return rights.mayReadPrefix(bytes)
                    ? null
                    : "the right to read all keys with the prefix " + text(bytes, 0, bytes.length);
        }
        String missing = key(bytes, 0, bytes.length, key.access());
        return missing != null || key.lease() == null ? missing : lease(key.lease());
    }

    private @Nullable String key(byte[] bytes, int offset, int length, KeyAccess access) {
        if (access.writes() && !rights.mayWrite(bytes, offset, length)) {
            return "the right to write " + text(bytes, offset, length);
        }
        return access.reveals() && !rights.mayRead(bytes, offset, length)
                ? "the right to read " + text(bytes, offset, length)
                : null;
    }

    private @Nullable String range(OperationKeys.Range range) {
        String missing = range(range.span(), range.access().writes());
        ByteString written = range.written();
        return missing != null || written.isEmpty()
                ? missing
                : key(written.toByteArray(), 0, written.size(), KeyAccess.REPLACE);
    }

    private @Nullable String lease(ByteString lease) {
        return Ownership.mayUse(rights, lease) ? null : "to own the lease";
    }

    private @Nullable String admin() {
        return rights.meets(Requirement.ADMIN) ? null : "the role admin";
    }

    private static boolean isPlain(RetainOp retain) {
        return !retain.hasSettings() && !retain.hasArchived() && retain.getPin() == 0 && retain.getUnpin() == 0;
    }

    /** A scan is refused and not filtered, because a client would take a filtered result for the whole range. */
    private @Nullable String range(Span span, boolean writes) {
        byte[] start = span.start().toByteArray();
        byte[] end = span.end().toByteArray();
        return span.isEmpty() || (rights.mayReadRange(start, end) && (!writes || rights.mayWriteRange(start, end)))
                ? null
                : "the right to read " + (writes ? "and write " : "") + "all keys from " + text(start, 0, start.length)
                        + " to " + (end.length == 0 ? "the end" : text(end, 0, end.length));
    }

    private static @Nullable String first(Stream<@Nullable String> missing) {
        return missing.filter(Objects::nonNull).findFirst().orElse(null);
    }

    private <T> T message(Class<T> type) {
        return type.cast(Objects.requireNonNull(body.parsed()).message());
    }

    private <T> T parse(Parser<T> parser) {
        try {
            return parser.parseFrom(request.frame, request.bodyOffset, request.bodyLength);
        } catch (InvalidProtocolBufferException e) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "The operation cannot be parsed", e);
        }
    }

    private static String text(byte[] bytes, int offset, int length) {
        return Bytes.wrap(Arrays.copyOfRange(bytes, offset, offset + length)).toString();
    }
}
