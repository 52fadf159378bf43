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
import io.ringkv.common.wire.KeyFilter;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.AwaitLockOp;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.BatchOp;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ClaimOp;
import io.ringkv.rpc.CountOp;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.IdempotentOp;
import io.ringkv.rpc.LeaseOp;
import io.ringkv.rpc.LeasesOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.SetExpiryOp;
import io.ringkv.rpc.VersionsOp;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.RequestHeader;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides whether a user may send an operation. Pure. The keys of plain reads and writes are checked in the frame. */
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
        return rights.meets(Requirement.MEMBER) ? null : new OperationRules(rights, request, body).missing(type);
    }

    /** Has no default branch, so that a new type does not compile without a rule. */
    private @Nullable String missing(OperationType type) {
        return switch (type) {
            case OPERATION_TYPE_GET, OPERATION_TYPE_MULTI_GET -> keys(true, false);
            case OPERATION_TYPE_PUT, OPERATION_TYPE_DELETE -> keys(false, true);
            // Their replies reveal the value.
            case OPERATION_TYPE_COMPARE_AND_SET, OPERATION_TYPE_INCREMENT -> keys(true, true);
            case OPERATION_TYPE_BATCH ->
                keys(true, true) == null ? null : items(parse(BatchOp.parser()).getItemsList());
            case OPERATION_TYPE_IDEMPOTENT -> idempotent();
            case OPERATION_TYPE_TXN, OPERATION_TYPE_PREPARE -> transaction(Objects.requireNonNull(body.parsed()));
            case OPERATION_TYPE_CLAIM -> claim(message(ClaimOp.class));
            case OPERATION_TYPE_SET_EXPIRY -> setExpiry(message(SetExpiryOp.class));
            // The id of a transaction contains that of a session, which cannot be guessed.
            case OPERATION_TYPE_COMMIT, OPERATION_TYPE_ABORT -> null;
            case OPERATION_TYPE_CHANGES -> changes(message(ChangesOp.class));
            // Its result has only what the user may read.
            case OPERATION_TYPE_DELETIONS -> null;
            case OPERATION_TYPE_AWAIT_LOCK -> key(message(AwaitLockOp.class).getKey(), true, true);
            case OPERATION_TYPE_VERSIONS -> key(message(VersionsOp.class).getKey(), true, false);
            case OPERATION_TYPE_RETAIN -> isPlain(message(RetainOp.class)) ? null : admin();
            case OPERATION_TYPE_HOLD, OPERATION_TYPE_CUT, OPERATION_TYPE_RELEASE, OPERATION_TYPE_SET_TTL_CLOCK ->
                admin();
            case OPERATION_TYPE_LOAD, OPERATION_TYPE_END_RESTORE, OPERATION_TYPE_SCAN_LOADED -> admin();
            case OPERATION_TYPE_KEYSPACE_READ,
                    OPERATION_TYPE_KEYSPACE_WRITE,
                    OPERATION_TYPE_KEYSPACE_RENEW,
                    OPERATION_TYPE_KEYSPACE_ADMIN -> admin();
            case OPERATION_TYPE_GRANT -> null;
            case OPERATION_TYPE_RENEW, OPERATION_TYPE_REVOKE ->
                lease(message(LeaseOp.class).getLease());
            // A list leaves out the leases of others. A lookup by id reveals only the TTL.
            case OPERATION_TYPE_LEASES -> message(LeasesOp.class).hasEndedSince() ? admin() : null;
            case OPERATION_TYPE_SCAN, OPERATION_TYPE_SCAN_AT ->
                range(body.scan().range().span(), false);
            case OPERATION_TYPE_COUNT -> range(Span.of(message(CountOp.class).getSpan()), false);
            // Its reply reveals keys.
            case OPERATION_TYPE_DELETE_RANGE ->
                range(Span.of(message(DeleteRangeOp.class).getSpan()), true);
            // Ownership keeps a user to its own sessions.
            case OPERATION_TYPE_OPEN, OPERATION_TYPE_CLOSE, OPERATION_TYPE_RESOLVE -> null;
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

    private @Nullable String keys(boolean reads, boolean writes) {
        String missing = null;
        for (int i = 0; i < body.keyCount() && missing == null; i++) {
            missing = key(request.frame, body.keyOffset(i), body.keyLength(i), reads, writes);
        }
        return missing;
    }

    private @Nullable String key(ByteString key, boolean reads, boolean writes) {
        return key(key.toByteArray(), 0, key.size(), reads, writes);
    }

    private @Nullable String key(byte[] bytes, int offset, int length, boolean reads, boolean writes) {
        if (writes && !rights.mayWrite(bytes, offset, length)) {
            return "the right to write " + text(bytes, offset, length);
        }
        return reads && !rights.mayRead(bytes, offset, length)
                ? "the right to read " + text(bytes, offset, length)
                : null;
    }

    private @Nullable String items(List<BatchItem> items) {
        return first(items.stream().map(this::item));
    }

    private @Nullable String item(BatchItem item) {
        return switch (item.getOperationCase()) {
            case PUT -> key(item.getPut().getKey(), false, true);
            case DELETE -> key(item.getDelete().getKey(), false, true);
            case COMPARE_AND_SET -> key(item.getCompareAndSet().getKey(), true, true);
            case INCREMENT -> key(item.getIncrement().getKey(), true, true);
            case OPERATION_NOT_SET -> "a known operation";
        };
    }

    private @Nullable String transaction(MessageBody transaction) {
        return first(Streams.concat(
                transaction.spans().stream().map(check -> range(Span.of(check.getSpan()), false)),
                transaction.checks().stream().map(check -> key(check.getKey(), true, false)),
                transaction.writes().stream()
                        .flatMap(write ->
                                Stream.of(item(write.getItem()), write.hasLease() ? lease(write.getLease()) : null))));
    }

    private @Nullable String claim(ClaimOp claim) {
        return first(Streams.concat(
                claim.getSpansList().stream()
                        .flatMap(span -> Stream.of(
                                range(Span.of(span), false),
                                key(span.getWritten(), false, !span.getWritten().isEmpty()))),
                claim.getSharedList().stream().map(key -> key(key, true, false)),
                claim.getExclusiveList().stream().map(key -> key(key, false, true))));
    }

    private @Nullable String setExpiry(SetExpiryOp set) {
        return first(Stream.of(key(set.getKey(), false, true), set.hasLease() ? lease(set.getLease()) : null));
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

    private @Nullable String changes(ChangesOp changes) {
        return changes.hasStep()
                ? range(Span.of(changes.getStep()), false)
                : first(KeyFilter.of(changes).stream().map(this::filter));
    }

    private @Nullable String filter(KeyFilter filter) {
        if (!filter.isPrefix()) {
            return key(filter.key(), true, false);
        }
        byte[] prefix = filter.key().toByteArray();
        return rights.mayReadPrefix(prefix)
                ? null
                : "the right to read all keys with the prefix " + text(prefix, 0, prefix.length);
    }

    private @Nullable String idempotent() {
        if (body.parsed() != null) {
            return missing(OperationType.OPERATION_TYPE_TXN);
        }
        if (keys(true, true) == null) {
            return null;
        }
        IdempotentOp operation = parse(IdempotentOp.parser());
        return switch (operation.getOperationCase()) {
            case PUT, DELETE -> keys(false, true);
            case COMPARE_AND_SET ->
                IdempotencyClaim.matches(
                                operation.getCompareAndSet().getKey(),
                                operation.getCompareAndSet().getExpectedRevision())
                        ? null
                        : keys(true, true);
            case INCREMENT, TXN, OPERATION_NOT_SET -> keys(true, true);
            case BATCH -> items(operation.getBatch().getItemsList());
        };
    }

    /** A scan is refused, not filtered, so that nobody takes a part of the range for all of it. */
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
