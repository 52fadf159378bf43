package io.ringkv.server.frontend.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.KeyFilter;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.Span;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.process.parsing.MessageBounds;
import io.ringkv.rpc.AwaitLockOp;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ClaimOp;
import io.ringkv.rpc.CountOp;
import io.ringkv.rpc.DecideOp;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.DeletionsOp;
import io.ringkv.rpc.EndRestoreOp;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.GrantOp;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.LeaseOp;
import io.ringkv.rpc.LeasesOp;
import io.ringkv.rpc.LoadOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.SetExpiryOp;
import io.ringkv.rpc.SetTtlClockOp;
import io.ringkv.rpc.ShardSpan;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.rpc.SpanClaim;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnPart;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.rpc.VersionsOp;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.shard.keys.OperationKeys;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The validated body of an operation of transaction.proto or history.proto. These are parsed into messages; only plain
 * reads and writes are worth reading in place.
 *
 * @param message the operation
 * @param keys what it uses
 * @param tokens the tokens of its keys or leases; none if it never depends on which tokens the shard owns
 * @param routedByToken whether it must be refused unless the shard owns the tokens. Otherwise it is addressed to a
 *     shard
 * @param shards other shards that this one would have to reach
 * @param grows whether it may increase the amount of stored data
 */
public record MessageBody(
        Message message,
        OperationKeys keys,
        List<Token> tokens,
        boolean routedByToken,
        List<Integer> shards,
        boolean grows) {
    /**
     * Parses a body.
     *
     * @return null if {@link OperationBody} reads the type in place
     * @throws RingKvException if the body is not valid
     */
    static @Nullable MessageBody read(OperationType type, byte[] frame, int offset, int length) {
        Source body = new Source(type, frame, offset, length);
        return switch (Opcode.of(type)) {
            case TXN -> txn(body.parse(TxnOp.parser()), body);
            case PREPARE -> prepare(body.parse(PrepareOp.parser()), body);
            case COMMIT, ABORT -> body.toShard(body.parse(FinishOp.parser()));
            case SET_TTL_CLOCK -> body.toShard(body.parse(SetTtlClockOp.parser()));
            case DECIDE -> body.toShard(body.parse(DecideOp.parser()));
            case HOLD, CUT, RELEASE -> body.toShard(body.parse(HoldOp.parser()));
            case SCAN_AT, SCAN_LOADED -> body.toShard(body.parse(ScanAtOp.parser()));
            case LOAD -> load(body.parse(LoadOp.parser()), body);
            case END_RESTORE -> endRestore(body.parse(EndRestoreOp.parser()), body);
            case RETAIN -> retain(body.parse(RetainOp.parser()), body);
            case CHANGES -> changes(body.parse(ChangesOp.parser()), body);
            case AWAIT_LOCK -> awaitLock(body.parse(AwaitLockOp.parser()), body);
            case VERSIONS -> {
                VersionsOp versions = body.parse(VersionsOp.parser());
                body.require(versions.getBeforeRevision() >= 0, "has a revision above 2^63");
                checkKey(versions.getKey());
                yield body.toToken(versions, false);
            }
            case GRANT -> {
                GrantOp grant = body.parse(GrantOp.parser());
                LimitChecks.checkLeaseMillis(grant.getTtlMillis());
                yield body.toToken(grant, true);
            }
            case CLAIM -> claim(body.parse(ClaimOp.parser()), body);
            case COUNT -> count(body.parse(CountOp.parser()), body);
            case DELETIONS -> {
                DeletionsOp deletions = body.parse(DeletionsOp.parser());
                body.checkSpan(Span.of(deletions.getSpan()));
                body.require(deletions.getBeforeRevision() >= 0, "has a revision above 2^63");
                yield body.toShard(deletions);
            }
            case DELETE_RANGE -> deleteRange(body.parse(DeleteRangeOp.parser()), body);
            case SET_EXPIRY -> setExpiry(body.parse(SetExpiryOp.parser()), body);
            case RENEW, REVOKE, FORBID_RENEWAL -> {
                LeaseOp lease = body.parse(LeaseOp.parser());
                body.checkLease(lease.getLease());
                yield body.toToken(lease, false);
            }
            case LEASES -> leases(body.parse(LeasesOp.parser()), body);
            case KEYSPACE_READ -> {
                KeyspaceReadOp read = body.parse(KeyspaceReadOp.parser());
                yield read.hasList() ? body.toShard(read) : body.toToken(read, false);
            }
            case KEYSPACE_WRITE, KEYSPACE_RENEW -> {
                KeyspaceWriteOp write = body.parse(KeyspaceWriteOp.parser());
                yield body.toToken(write, KeyspaceBodies.check(write, Opcode.of(type) == Opcode.KEYSPACE_RENEW));
            }
            case KEYSPACE_ADMIN -> {
                KeyspaceAdminOp admin = body.parse(KeyspaceAdminOp.parser());
                KeyspaceBodies.check(admin);
                yield body.toToken(admin, admin.hasLoad() || KeyspaceMirrors.carriesData(admin.getMirror()));
            }
            case PUT, DELETE, COMPARE_AND_SET, INCREMENT, BATCH, IDEMPOTENT, GET, MULTI_GET, SCAN -> null;
            case OPEN, CLOSE, RESOLVE -> null;
            // Only a leader proposes these, so no request has such a type.
            case REJECT, EXPIRE, EXPIRE_KEYS, FORGET, TRIM, PURGE, SPLIT_BEGIN, SPLIT_END -> null;
            case CREATE_SHARD, FENCE, SET_LEVEL, RESTORE_MARK -> null;
        };
    }

    /** The checks of a TXN or PREPARE; none for other operations. */
    public List<TxnCheck> checks() {
        if (message instanceof PrepareOp prepare) {
            return prepare.getChecksList();
        }
        return message instanceof TxnOp txn ? txn.getChecksList() : List.of();
    }

    /** The scanned ranges of a TXN or PREPARE; none for other operations. */
    public List<SpanCheck> spans() {
        if (message instanceof PrepareOp prepare) {
            return prepare.getSpansList();
        }
        return message instanceof TxnOp txn ? txn.getSpansList() : List.of();
    }

    /** The bulk deletion that a write is a step of; null if its sender has not said. */
    public @Nullable BulkDelete deletion() {
        if (message instanceof DeleteRangeOp delete) {
            return delete.hasDeletion() ? delete.getDeletion() : null;
        }
        if (message instanceof PrepareOp prepare) {
            return prepare.hasDeletion() ? prepare.getDeletion() : null;
        }
        return message instanceof TxnOp txn && txn.hasDeletion() ? txn.getDeletion() : null;
    }

    public boolean pinsForReader() {
        return message instanceof RetainOp retain && retain.getReader() != 0;
    }

    /** The writes of a TXN or PREPARE; none for other operations. */
    public List<TxnWrite> writes() {
        if (message instanceof PrepareOp prepare) {
            return prepare.getWritesList();
        }
        return message instanceof TxnOp txn ? txn.getWritesList() : List.of();
    }

    /** Whether it gives a key a wall-clock deadline, on a shard whose TTLs count wall-clock time or not. */
    public boolean usesWallClock(boolean hasWallClockTtls) {
        return message instanceof SetExpiryOp set
                ? set.hasDeadlineMillis() || (hasWallClockTtls && set.hasTtlMillis())
                : writes().stream()
                        .anyMatch(write -> write.hasDeadlineMillis() || (hasWallClockTtls && write.hasTtlMillis()));
    }

    private static MessageBody endRestore(EndRestoreOp end, Source body) {
        body.require(end.getShardTimeMillis() >>> 48 == 0, "has a shard time of 2^48 or more");
        return body.toShard(end);
    }

    private static MessageBody retain(RetainOp retain, Source body) {
        body.require(
                Long.compareUnsigned(retain.getSettings().getKeepMillis(), Limits.MAX_HISTORY_MILLIS) <= 0,
                "keeps history for more than 365 days");
        return body.toShard(retain);
    }

    private static MessageBody leases(LeasesOp leases, Source body) {
        body.require(
                leases.getLeasesCount() <= Limits.MAX_GET_KEYS
                        && leases.getAfter().size() <= Limits.LEASE_ID_BYTES,
                "has more than " + Limits.MAX_GET_KEYS + " leases, or an invalid position");
        leases.getLeasesList().forEach(body::checkLease);
        return body.toToken(leases, false);
    }

    private static MessageBody count(CountOp count, Source body) {
        body.checkSpan(Span.of(count.getSpan()));
        return body.toShard(count);
    }

    private static MessageBody deleteRange(DeleteRangeOp delete, Source body) {
        if (delete.hasDeletion()) {
            body.checkDeletion(delete.getDeletion(), List.of());
            body.require(
                    delete.getDeletion().getRangesCount() == 1
                            && Span.of(delete.getDeletion().getRanges(0)).covers(Span.of(delete.getSpan())),
                    "must lie within the one range of its deletion");
        }
        body.checkSpan(delete.getSpan());
        return body.toToken(delete, false);
    }

    private static MessageBody claim(ClaimOp claim, Source body) {
        LimitChecks.checkSpans(claim.getSpansCount());
        for (SpanClaim span : claim.getSpansList()) {
            body.checkSpan(Span.of(span));
            body.require(
                    span.getWritten().isEmpty() || Span.of(span).contains(span.getWritten()),
                    "names a written key outside its range");
        }
        LimitChecks.checkTransaction(claim.getSharedCount() + claim.getExclusiveCount(), 0, 0);
        claim.getSharedList().forEach(MessageBody::checkKey);
        claim.getExclusiveList().forEach(MessageBody::checkKey);
        return body.toShard(claim);
    }

    private static MessageBody setExpiry(SetExpiryOp set, Source body) {
        if (set.hasTtlMillis()) {
            LimitChecks.checkTtlMillis(set.getTtlMillis());
        } else if (set.hasDeadlineMillis()) {
            LimitChecks.checkTtlMillis(set.getDeadlineMillis());
        } else if (set.hasLease()) {
            body.checkLease(set.getLease());
        }
        checkKey(set.getKey());
        return body.toToken(set, false);
    }

    private static MessageBody changes(ChangesOp changes, Source body) {
        body.require(
                changes.getMoreKeysCount() + changes.getMorePrefixesCount() < Limits.MAX_WATCH_FILTERS,
                "has more than " + Limits.MAX_WATCH_FILTERS + " keys and prefixes");
        body.require(
                !changes.getFeed()
                        || changes.toBuilder()
                                .clearRange()
                                .clearAfterRevision()
                                .build()
                                .equals(ChangesOp.newBuilder()
                                        .setFeed(true)
                                        .setPrefix(true)
                                        .build()),
                "reads the feed, which takes no keys and no options");
        if (changes.hasStep()) {
            body.checkSpan(Span.of(changes.getStep()));
            body.require(!changes.getFromNow() && !changes.getConfirm(), "may not wait while it reads a step");
        }
        KeyFilter.of(changes)
                .forEach(filter ->
                        LimitChecks.checkKeyLength(Math.max(filter.key().size(), filter.isPrefix() ? 1 : 0)));
        return body.toShard(changes);
    }

    private static MessageBody awaitLock(AwaitLockOp await, Source body) {
        body.require(
                await.getTicket().isEmpty() || await.getTicket().size() == Limits.LOCK_TICKET_BYTES,
                "has a ticket whose size is not " + Limits.LOCK_TICKET_BYTES + " bytes");
        checkKey(await.getKey());
        return body.toToken(await, false);
    }

    private static MessageBody load(LoadOp load, Source body) {
        for (Entry entry : load.getEntriesList()) {
            LimitChecks.checkKeyLength(entry.getKey().size());
            LimitChecks.checkValueLength(entry.getValue().size());
        }
        return body.withTokens(load, false, List.of(), load.getEntriesCount() > 0);
    }

    private static MessageBody txn(TxnOp txn, Source body) {
        body.require(txn.hasId() == (txn.getPartsCount() > 0), "must have both an id and parts, or neither");
        body.checkDeletion(txn.getDeletion(), txn.getWritesList());
        // A home that only confirms shared locks has a part of its own.
        LimitChecks.checkTransaction(0, txn.getPartsCount(), 0);
        List<Integer> shards =
                txn.getPartsList().stream().map(TxnPart::getShard).toList();
        // The home sends all unfinished parts of a shard in one COMMIT, whose size is limited.
        body.require(Set.copyOf(shards).size() == shards.size(), "has two parts on one shard");
        check(txn.getChecksList(), txn.getSpansList(), txn.getWritesList(), body);
        return body.withTokens(txn, shards.isEmpty(), shards, grows(txn.getWritesList()));
    }

    private static MessageBody prepare(PrepareOp prepare, Source body) {
        body.require(prepare.getId().getSession() != 0, "has no transaction id");
        body.checkDeletion(prepare.getDeletion(), prepare.getWritesList());
        check(prepare.getChecksList(), prepare.getSpansList(), prepare.getWritesList(), body);
        return body.withTokens(prepare, false, List.of(prepare.getId().getHome()), grows(prepare.getWritesList()));
    }

    private static void check(List<TxnCheck> checks, List<SpanCheck> spans, List<TxnWrite> writes, Source body) {
        LimitChecks.checkTransaction(checks.size() + writes.size(), 0, TxnMessages.bytesOf(checks, writes));

        checks.forEach(check -> checkKey(check.getKey()));
        for (TxnWrite write : writes) {
            BatchItem item = write.getItem();
            checkKey(TxnMessages.keyOf(item));
            LimitChecks.checkValueLength(Math.max(
                    item.getPut().getValue().size(),
                    item.getCompareAndSet().getValue().size()));
            if (write.hasTtlMillis()) {
                LimitChecks.checkTtlMillis(write.getTtlMillis());
            } else if (write.hasDeadlineMillis()) {
                LimitChecks.checkTtlMillis(write.getDeadlineMillis());
            } else if (write.hasLease()) {
                body.checkLease(write.getLease());
            }
        }
        LimitChecks.checkSpans(spans.size());
        spans.forEach(check -> body.checkSpan(check.getSpan()));
    }

    private static boolean grows(List<TxnWrite> writes) {
        return writes.stream()
                .map(TxnWrite::getItem)
                .anyMatch(item -> !item.hasDelete() && !item.getCompareAndSet().hasDelete());
    }

    private static void checkKey(ByteString key) {
        LimitChecks.checkKeyLength(key.size());
    }

    private record Source(OperationType type, byte[] frame, int offset, int length) {
        /** Rejects unknown fields at any depth, because a later release could give them a meaning in the log. */
        <T extends Message> T parse(Parser<T> parser) {
            try {
                MessageBounds.REQUEST.check(
                        parser.parseFrom(ByteString.EMPTY).getDescriptorForType(), frame, offset, length);
                T known = DiscardUnknownFieldsParser.wrap(parser).parseFrom(frame, offset, length);
                if (known.getSerializedSize() != length && !known.equals(parser.parseFrom(frame, offset, length))) {
                    throw new RingKvException(
                            ErrorCode.OPERATION_UNSUPPORTED,
                            "The body of " + nameOf(type) + " has a field that this server does not know");
                }
                return known;
            } catch (InvalidProtocolBufferException e) {
                throw invalid("cannot be read: " + e.getMessage());
            }
        }

        /** For an operation that is addressed to a shard, whichever tokens that owns. */
        MessageBody toShard(Message message) {
            return new MessageBody(
                    message, OperationKeys.of(Opcode.of(type), message), List.of(), false, List.of(), false);
        }

        /** For an operation that only the owner of its tokens may serve. */
        MessageBody toToken(Message message, boolean grows) {
            return withTokens(message, true, List.of(), grows);
        }

        MessageBody withTokens(Message message, boolean routedByToken, List<Integer> shards, boolean grows) {
            OperationKeys keys = OperationKeys.of(Opcode.of(type), message);
            return new MessageBody(message, keys, keys.tokens(), routedByToken, shards, grows);
        }

        void checkSpan(ShardSpan span) {
            checkSpan(Span.of(span));
            require(span.hasTokens(), "has a range without tokens");
        }

        void checkDeletion(BulkDelete deletion, List<TxnWrite> writes) {
            LimitChecks.checkSpans(deletion.getRangesCount());
            deletion.getRangesList().forEach(range -> checkSpan(Span.of(range)));
            require(deletion.getId() != 0 || deletion.getRangesCount() == 0, "has a deletion without an id");
            for (TxnWrite write : writes) {
                int range = write.getDeletionRange();
                require(
                        range == 0
                                || (Integer.compareUnsigned(range, deletion.getRangesCount()) <= 0
                                        && write.getItem().hasDelete()
                                        && Span.of(deletion.getRanges(range - 1))
                                                .contains(TxnMessages.keyOf(write.getItem()))),
                        "has a write that is not a deletion within the range that it names");
                require(
                        write.getUndoesRevision() == 0
                                || (writes.size() == 1
                                        && type == OperationType.OPERATION_TYPE_TXN
                                        && write.getItem().getCompareAndSet().getExpectedAbsent()),
                        "has an undo that is not its only write, or does not expect an absent key");
            }
        }

        void checkSpan(Span span) {
            require(!span.isEmpty(), "has a range whose start is not below its end");
            require(
                    Math.max(span.start().size(), span.end().size()) <= Limits.MAX_KEY_BYTES + 1,
                    "has a bound that is longer than any key");
        }

        void checkLease(ByteString lease) {
            require(lease.size() == Limits.LEASE_ID_BYTES, "has a lease id whose size is not 16 bytes");
        }

        void require(boolean valid, String problem) {
            if (!valid) {
                throw invalid(problem);
            }
        }

        private RingKvException invalid(String problem) {
            return new RingKvException(ErrorCode.INVALID_ARGUMENT, "The body of " + nameOf(type) + " " + problem);
        }
    }

    public static String nameOf(OperationType type) {
        return type.name().substring("OPERATION_TYPE_".length());
    }
}
