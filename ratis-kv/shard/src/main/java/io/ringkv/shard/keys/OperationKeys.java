package io.ringkv.shard.keys;

import static io.ringkv.shard.keys.KeyAccess.CHANGE;
import static io.ringkv.shard.keys.KeyAccess.READ;
import static io.ringkv.shard.keys.KeyAccess.READ_AND_CHANGE;
import static io.ringkv.shard.keys.KeyAccess.REPLACE;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.KeyFilter;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.Span;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.AwaitLockOp;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.BatchOp;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ClaimOp;
import io.ringkv.rpc.CompareAndSetOp;
import io.ringkv.rpc.CountOp;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.GrantOp;
import io.ringkv.rpc.IncrementOp;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.LeaseOp;
import io.ringkv.rpc.LeasesOp;
import io.ringkv.rpc.MultiGetOp;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.SetExpiryOp;
import io.ringkv.rpc.ShardSpan;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.rpc.VersionsOp;
import io.ringkv.shard.write.IdempotencyRecords;
import io.ringkv.shardlog.OperationCursor;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.ExpireKeysOp;
import io.ringkv.shardlog.proto.RejectOp;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The keys, ranges and leases that an operation uses, whatever the shard's state is. Routing, rights, locks,
 * prefetching and the report of lost keys all derive from this list, so that none of them can overlook an operation.
 * Pure.
 *
 * <p>For speed, the frontend finds the keys of plain reads and writes in the frame instead. {@code OperationBodyTest}
 * checks that both ways agree. Callers must not change the returned lists.
 */
public final class OperationKeys {

    /**
     * A user's key.
     *
     * @param isPrefix whether it stands for all keys that begin with it; only for a read
     * @param lease the lease that a write attaches the key to
     */
    public record Key(
            ByteString key,
            boolean isPrefix,
            KeyAccess access,
            @Nullable ByteString lease) {}

    /**
     * A range of users' keys.
     *
     * @param written a key in the range that the sender intends to write, which makes a claim exclusive; otherwise
     *     empty
     */
    public record Range(Span span, KeyAccess access, ByteString written) {}

    /** A lease of this shard. */
    public record Lease(ByteString id, KeyAccess access) {}

    /**
     * An operation of keyspace.proto. Its keys belong to the keyspace, so the shard's rights and locks do not apply.
     */
    public record InKeyspace(String name, Message operation) {}

    /** An operation's body, parsed or not. */
    private interface Body {
        <T extends Message> T as(Parser<T> parser);

        OperationCursor bytes();
    }

    private final List<Key> keys = new ArrayList<>();
    private final List<Range> ranges = new ArrayList<>();
    private final List<Lease> leases = new ArrayList<>();
    private final List<Token> namedTokens = new ArrayList<>();
    private List<ByteString> expiring = List.of();
    private @Nullable InKeyspace keyspace;
    private byte @Nullable [] resultBucket;
    private long revision;
    private boolean hasParts;
    private boolean keepsLocks;
    private boolean readsHistory;

    private OperationKeys() {}

    /** The keys of a parsed request, whose message must be the one of its type. */
    public static OperationKeys of(Opcode type, Message message) {
        return new OperationKeys().add(type, new Body() {
            @Override
            @SuppressWarnings("unchecked") // The type of the operation determines the class of its message.
            public <T extends Message> T as(Parser<T> parser) {
                return (T) message;
            }

            @Override
            public OperationCursor bytes() {
                return OperationCursor.of(type, message.toByteArray());
            }
        });
    }

    /**
     * The keys of a logged operation. They share the array of its entry.
     *
     * @throws MalformedBytesException if the body is not what its type says
     */
    public static OperationKeys of(OperationCursor operation) {
        return new OperationKeys().add(operation);
    }

    private OperationKeys add(OperationCursor operation) {
        return add(operation.type(), new Body() {
            @Override
            public <T extends Message> T as(Parser<T> parser) {
                return Protobuf.aliasedBody(parser, operation);
            }

            @Override
            public OperationCursor bytes() {
                return operation;
            }
        });
    }

    /** A switch expression without a default branch, so that a new operation does not compile until it is listed. */
    private OperationKeys add(Opcode type, Body body) {
        return switch (type) {
            case PUT -> key(body.as(PutOp.parser()).getKey(), REPLACE, null);
            case DELETE -> key(body.as(DeleteOp.parser()).getKey(), CHANGE, null);
            case COMPARE_AND_SET -> compareAndSet(body.as(CompareAndSetOp.parser()), null);
            case INCREMENT -> key(body.as(IncrementOp.parser()).getKey(), READ_AND_CHANGE, null);
            case BATCH -> each(body.as(BatchOp.parser()).getItemsList(), item -> item(item, null));
            case IDEMPOTENT -> idempotent(body.bytes());
            case REJECT -> reject(body.as(RejectOp.parser()));
            case TXN -> txn(body.as(TxnOp.parser()));
            case PREPARE -> prepare(body.as(PrepareOp.parser()));
            case CLAIM -> claim(body.as(ClaimOp.parser()));
            case SET_EXPIRY -> setExpiry(body.as(SetExpiryOp.parser()));
            case DELETE_RANGE -> range(body.as(DeleteRangeOp.parser()).getSpan(), READ_AND_CHANGE);
            case EXPIRE_KEYS -> expire(body.as(ExpireKeysOp.parser()));
            case GET -> key(body.as(GetOp.parser()).getKey(), READ, null);
            case MULTI_GET -> each(body.as(MultiGetOp.parser()).getKeysList(), key -> key(key, READ, null));
            case SCAN -> scan(body.as(ScanOp.parser()));
            case SCAN_AT, SCAN_LOADED -> scan(body.as(ScanAtOp.parser()).getScan());
            case COUNT -> range(body.as(CountOp.parser()).getSpan(), READ);
            case CHANGES -> changes(body.as(ChangesOp.parser()));
            case VERSIONS -> key(body.as(VersionsOp.parser()).getKey(), READ, null);
            // Waiting for a lock needs the same rights as taking it.
            case AWAIT_LOCK -> key(body.as(AwaitLockOp.parser()).getKey(), READ_AND_CHANGE, null);
            case GRANT -> token(body.as(GrantOp.parser()).getToken());
            case RENEW, REVOKE, FORBID_RENEWAL ->
                lease(body.as(LeaseOp.parser()).getLease(), CHANGE);
            case LEASES -> each(body.as(LeasesOp.parser()).getLeasesList(), id -> lease(id, READ));
            case KEYSPACE_READ -> keyspace(body.as(KeyspaceReadOp.parser()), KeyspaceReadOp::getName);
            case KEYSPACE_WRITE, KEYSPACE_RENEW ->
                keyspace(body.as(KeyspaceWriteOp.parser()), KeyspaceWriteOp::getName);
            case KEYSPACE_ADMIN -> keyspace(body.as(KeyspaceAdminOp.parser()), KeyspaceAdminOp::getName);
            // Their PREPARE has named and locked the keys.
            case COMMIT, ABORT -> this;
            // It fills a closed shard, where nothing else runs, and its result depends on no stored key.
            case LOAD -> this;
            // It removes only keys that the shard has given away.
            case PURGE -> this;
            // The server leaves out of its reply what the user may not read.
            case DELETIONS -> this;
            // These use no key of a user.
            case OPEN, CLOSE, RESOLVE, EXPIRE, DECIDE, FORGET, RETAIN, TRIM, SET_TTL_CLOCK, HOLD, CUT, RELEASE -> this;
            case CREATE_SHARD, FENCE, SET_LEVEL, RESTORE_MARK, END_RESTORE, SPLIT_BEGIN, SPLIT_END -> this;
        };
    }

    /** The keys in the order of the body; those of a transaction's checks come before its writes. */
    public List<Key> keys() {
        return keys;
    }

    public List<Range> ranges() {
        return ranges;
    }

    public List<Lease> leases() {
        return leases;
    }

    public @Nullable InKeyspace keyspace() {
        return keyspace;
    }

    /** The internal keys of records that it deletes if they have expired, each independently of the others. */
    public List<ByteString> expiring() {
        return expiring;
    }

    /** The internal key of the record that keeps the result under an idempotency key. */
    public byte @Nullable [] resultBucket() {
        return resultBucket;
    }

    /** The highest revision of the shard that it compares with; the largest value if it depends on the present one. */
    public long revision() {
        return revision;
    }

    /** Whether it decides a transaction that has parts on other shards. */
    public boolean hasParts() {
        return hasParts;
    }

    /** Whether its keys stay locked after its log entry. */
    public boolean keepsLocks() {
        return keepsLocks;
    }

    /** Whether its result depends on the history of keys, as that of an undeletion does. */
    public boolean readsHistory() {
        return readsHistory;
    }

    /** The tokens that decide which shard may serve it. The operation must be valid. */
    public List<Token> tokens() {
        List<Token> tokens = new ArrayList<>();
        keys.forEach(key -> tokens.add(KeyHash.token(key.key().toByteArray())));
        tokens.addAll(namedTokens);
        leases.forEach(lease -> tokens.add(TxnMessages.tokenOf(lease.id())));
        if (keyspace != null) {
            tokens.add(KeyspaceMessages.tokenOf(keyspace.name()));
        }
        return tokens;
    }

    private OperationKeys item(BatchItem item, @Nullable ByteString lease) {
        return switch (item.getOperationCase()) {
            case PUT -> key(item.getPut().getKey(), REPLACE, lease);
            case DELETE -> key(item.getDelete().getKey(), CHANGE, lease);
            case COMPARE_AND_SET -> compareAndSet(item.getCompareAndSet(), lease);
            // An item without an operation is not valid. It counts as the strictest use of the empty key.
            case INCREMENT, OPERATION_NOT_SET -> key(item.getIncrement().getKey(), READ_AND_CHANGE, lease);
        };
    }

    private OperationKeys compareAndSet(CompareAndSetOp operation, @Nullable ByteString lease) {
        revision = Math.max(revision, operation.getExpectedRevision());
        return key(operation.getKey(), READ_AND_CHANGE, lease);
    }

    private OperationKeys idempotent(OperationCursor operation) {
        resultBucket = IdempotencyRecords.bucketOf(operation);
        return add(IdempotencyRecords.writeOf(operation));
    }

    /** The rejected write changes nothing, but its result is stored under its idempotency key, if it has one. */
    private OperationKeys reject(RejectOp operation) {
        if (!operation.getIdempotent().isEmpty()) {
            resultBucket = IdempotencyRecords.bucketOf(OperationCursor.of(
                    Opcode.IDEMPOTENT, operation.getIdempotent().toByteArray()));
        }
        return this;
    }

    private OperationKeys txn(TxnOp txn) {
        hasParts = txn.getPartsCount() > 0;
        // The id of a transaction with parts contains that of its session, which derives from a revision.
        revision = hasParts ? Long.MAX_VALUE : 0;
        return transaction(txn.getChecksList(), txn.getSpansList(), txn.getWritesList());
    }

    private OperationKeys prepare(PrepareOp part) {
        keepsLocks = true;
        // COMMIT names the part by the revision at which it is prepared.
        revision = Long.MAX_VALUE;
        return transaction(part.getChecksList(), part.getSpansList(), part.getWritesList());
    }

    private OperationKeys transaction(List<TxnCheck> checks, List<SpanCheck> spans, List<TxnWrite> writes) {
        spans.forEach(check -> range(check.getSpan(), READ));
        for (TxnCheck check : checks) {
            key(check.getKey(), READ, null);
            revision = Math.max(revision, Math.max(check.getModRevision(), check.getCreateRevision()));
        }
        readsHistory = writes.stream().anyMatch(write -> write.getUndoesRevision() != 0);
        return each(writes, write -> item(write.getItem(), write.hasLease() ? write.getLease() : null));
    }

    private OperationKeys claim(ClaimOp claim) {
        claim.getSpansList().forEach(span -> range(Span.of(span), READ, span.getWritten()));
        claim.getSharedList().forEach(key -> key(key, READ, null));
        return each(claim.getExclusiveList(), key -> key(key, REPLACE, null));
    }

    private OperationKeys setExpiry(SetExpiryOp set) {
        return key(set.getKey(), CHANGE, set.hasLease() ? set.getLease() : null);
    }

    private OperationKeys expire(ExpireKeysOp operation) {
        expiring = operation.getKeysList();
        return this;
    }

    private OperationKeys scan(ScanOp scan) {
        return range(
                new Span(scan.getStart(), scan.getEnd()).intersection(Span.ofPrefix(scan.getPrefix())),
                READ,
                ByteString.EMPTY);
    }

    private OperationKeys changes(ChangesOp changes) {
        return changes.hasStep()
                ? range(Span.of(changes.getStep()), READ, ByteString.EMPTY)
                : each(KeyFilter.of(changes), filter -> keys.add(new Key(filter.key(), filter.isPrefix(), READ, null)));
    }

    private <T extends Message> OperationKeys keyspace(T operation, Function<T, String> name) {
        keyspace = new InKeyspace(name.apply(operation), operation);
        return this;
    }

    private OperationKeys key(ByteString key, KeyAccess access, @Nullable ByteString lease) {
        keys.add(new Key(key, false, access, lease));
        return this;
    }

    private OperationKeys range(ShardSpan span, KeyAccess access) {
        return token(span.getTokens().getEndInclusive()).range(Span.of(span), access, ByteString.EMPTY);
    }

    private OperationKeys range(Span span, KeyAccess access, ByteString written) {
        ranges.add(new Range(span, access, written));
        return this;
    }

    private OperationKeys lease(ByteString id, KeyAccess access) {
        leases.add(new Lease(id, access));
        return this;
    }

    private OperationKeys token(long bits) {
        namedTokens.add(new Token(bits));
        return this;
    }

    private <T> OperationKeys each(List<T> parts, Consumer<T> add) {
        parts.forEach(add);
        return this;
    }
}
