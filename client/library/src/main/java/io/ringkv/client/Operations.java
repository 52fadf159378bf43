package io.ringkv.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;
import io.ringkv.common.Sha256;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.BatchOp;
import io.ringkv.rpc.CompareAndSetOp;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.IdempotentOp;
import io.ringkv.rpc.IncrementOp;
import io.ringkv.rpc.MultiGetOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.SetExpiryOp;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnWrite;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Validates arguments and encodes them as protocol operations, once per request. */
final class Operations {

    private Operations() {}

    static Token token(Bytes key) {
        return KeyHash.token(key.array());
    }

    static ByteString get(Bytes key, boolean metadataOnly, long cachedRevision) {
        LimitChecks.checkKeyLength(key.size());
        return GetOp.newBuilder()
                .setKey(view(key))
                .setMetadataOnly(metadataOnly)
                .setCachedRevision(cachedRevision)
                .build()
                .toByteString();
    }

    static ByteString multiGet(Collection<Bytes> keys, boolean metadataOnly) {
        MultiGetOp.Builder operation = MultiGetOp.newBuilder().setMetadataOnly(metadataOnly);
        keys.forEach(key -> operation.addKeys(view(key)));
        return operation.build().toByteString();
    }

    static ByteString put(Bytes key, Bytes value) {
        LimitChecks.checkKeyLength(key.size());
        LimitChecks.checkValueLength(value.size());
        return PutOp.newBuilder()
                .setKey(view(key))
                .setValue(view(value))
                .build()
                .toByteString();
    }

    static ByteString delete(Bytes key) {
        LimitChecks.checkKeyLength(key.size());
        return DeleteOp.newBuilder().setKey(view(key)).build().toByteString();
    }

    static ByteString compareAndSet(Bytes key, Expectation expectation, Bytes value) {
        LimitChecks.checkValueLength(value.size());
        return condition(key, expectation).setValue(view(value)).build().toByteString();
    }

    static ByteString compareAndDelete(Bytes key, Expectation expectation) {
        return condition(key, expectation).setDelete(true).build().toByteString();
    }

    static ByteString increment(Bytes key, long delta) {
        LimitChecks.checkKeyLength(key.size());
        return IncrementOp.newBuilder()
                .setKey(view(key))
                .setDelta(delta)
                .build()
                .toByteString();
    }

    static ByteString setExpiry(Bytes key, @Nullable Expiry expiry) {
        LimitChecks.checkKeyLength(key.size());
        SetExpiryOp.Builder operation = SetExpiryOp.newBuilder().setKey(view(key));
        switch (expiry) {
            case Expiry.Leased(LeaseId lease) -> operation.setLease(lease.toBytes());
            case Expiry.Ttl(Duration ttl) -> operation.setTtlMillis(ttl.toMillis());
            case Expiry.At(Instant deadline) -> operation.setDeadlineMillis(deadline.toEpochMilli());
            case null -> {}
        }
        return operation.build().toByteString();
    }

    static ByteString batch(Batch batch) {
        ByteString body = batch.toOperation().toByteString();
        LimitChecks.checkOperationBytes(body.size());
        return body;
    }

    /** Wraps a write. The field that holds it has the number of its type. */
    static ByteString idempotent(Bytes key, OperationType type, ByteString body) {
        byte[] digest = Sha256.of(key.array());
        return IdempotentOp.newBuilder()
                .setKeyDigest(ByteString.copyFrom(digest, 0, Limits.IDEMPOTENCY_DIGEST_BYTES))
                .setUnknownFields(field(type, body))
                .build()
                .toByteString();
    }

    static ScanOp scan(ScanRequest request, Span span, int entries, int bytes) {
        return ScanOp.newBuilder()
                .setStart(span.start())
                .setEnd(span.end())
                .setLimit(entries)
                .setKeysOnly(request.keysOnly())
                .setByteLimit(bytes)
                .setReverse(request.reverse())
                .build();
    }

    static io.ringkv.rpc.Consistency toMessage(Consistency consistency) {
        return switch (consistency) {
            case LINEARIZABLE -> io.ringkv.rpc.Consistency.CONSISTENCY_LINEARIZABLE;
            case SESSION -> io.ringkv.rpc.Consistency.CONSISTENCY_SESSION;
            case STALE -> io.ringkv.rpc.Consistency.CONSISTENCY_STALE;
        };
    }

    /** Builds the key and the condition of a conditional write. */
    static CompareAndSetOp.Builder condition(Bytes key, Expectation expectation) {
        LimitChecks.checkKeyLength(key.size());
        CompareAndSetOp.Builder operation = CompareAndSetOp.newBuilder().setKey(view(key));
        return switch (expectation) {
            case Expectation.HasValue(Bytes value) -> {
                LimitChecks.checkValueLength(value.size());
                yield operation.setExpectedValue(view(value));
            }
            case Expectation.HasRevision(long modRevision) -> operation.setExpectedRevision(modRevision);
            case Expectation.IsAbsent _ -> operation.setExpectedAbsent(true);
        };
    }

    /** Wraps the bytes without copying them. */
    static ByteString view(Bytes bytes) {
        return UnsafeByteOperations.unsafeWrap(bytes.array());
    }

    /** The range that holds only the token of this key. */
    static TokenRange rangeOf(Bytes key) {
        return TokenRange.of(token(key));
    }

    static TxnWrite.Builder putWrite(Bytes key, Bytes value) {
        LimitChecks.checkKeyLength(key.size());
        LimitChecks.checkValueLength(value.size());
        return TxnWrite.newBuilder()
                .setItem(BatchItem.newBuilder()
                        .setPut(PutOp.newBuilder().setKey(view(key)).setValue(view(value))));
    }

    /** Sets a key on the condition that it is absent. */
    static BatchItem create(ByteString key, ByteString value) {
        return BatchItem.newBuilder()
                .setCompareAndSet(CompareAndSetOp.newBuilder()
                        .setKey(key)
                        .setExpectedAbsent(true)
                        .setValue(value))
                .build();
    }

    static TxnWrite expiring(TxnWrite.Builder write, Expiry expiry) {
        return switch (expiry) {
            case Expiry.Leased(LeaseId lease) -> write.setLease(lease.toBytes()).build();
            case Expiry.Ttl(Duration ttl) -> write.setTtlMillis(ttl.toMillis()).build();
            case Expiry.At(Instant deadline) ->
                write.setDeadlineMillis(deadline.toEpochMilli()).build();
        };
    }

    /** Turns a write into a TXN on one shard, which alone can carry an expiry. */
    static ByteString expiring(OperationType type, ByteString body, Expiry expiry) {
        List<BatchItem> items;
        try {
            items = type == OperationType.OPERATION_TYPE_BATCH
                    ? BatchOp.parseFrom(body).getItemsList()
                    : List.of(BatchItem.parseFrom(field(type, body).toByteString()));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("the client encoded this body itself", e);
        }
        TxnOp.Builder txn = TxnOp.newBuilder();
        items.forEach(item -> txn.addWrites(expiring(TxnWrite.newBuilder().setItem(item), expiry)));
        return txn.build().toByteString();
    }

    /** A write in the field that has the number of its type. */
    private static UnknownFieldSet field(OperationType type, ByteString body) {
        return UnknownFieldSet.newBuilder()
                .addField(
                        type.getNumber(),
                        UnknownFieldSet.Field.newBuilder()
                                .addLengthDelimited(body)
                                .build())
                .build();
    }
}
