package io.ringkv.shard.write;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.IdempotentOp;
import io.ringkv.shard.DigestSum;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.SessionCodec;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.StoredResult;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.shardlog.ByteWriter;
import io.ringkv.shardlog.MalformedBytesException;
import io.ringkv.shardlog.OperationCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The results of writes that carried an idempotency key.
 *
 * <p>Invariant: of all writes with one key on one shard, whatever their sessions, only the first is executed until
 * {@link Limits#IDEMPOTENCY_MILLIS} of shard time have passed since. A later one gets the same result if it is the same
 * operation, and is refused otherwise.
 *
 * <p>The results are records of the store, so they take no heap, and snapshots and digests cover them. They form a hash
 * table with a fixed number of buckets. A write drops the expired results of its bucket, so expiry needs no log
 * entries. A full bucket refuses the write, because dropping a result early could apply a write twice.
 */
public final class IdempotencyRecords {
    // The limits here decide the result of a log, so a change needs a new feature level. ApplyLimitsTest pins them.

    /** With 65536 buckets, this bounds the table at about 200 MiB. */
    public static final int BUCKET_RESULTS_MAX = 64;

    private final EntryChanges changes;

    public IdempotencyRecords(EntryChanges changes) {
        this.changes = changes;
    }

    private record Result(byte[] key, long fingerprint, long timeMillis, StoredResult stored) {}

    private record Wrapped(byte[] key, OperationCursor write) {
        byte[] bucket() {
            return new byte[] {InternalKey.IDEMPOTENCY, 0, key[0], key[1]};
        }
    }

    public OperationOutcome execute(
            OperationCursor operation,
            long session,
            ShardMeta meta,
            Function<OperationCursor, OperationOutcome> executor) {
        Wrapped wrapped;
        try {
            wrapped = unwrap(operation);
        } catch (MalformedBytesException e) {
            return refusal(ErrorCode.INVALID_ARGUMENT, session);
        }
        long fingerprint = fingerprint(wrapped.write);
        byte[] bucketKey = wrapped.bucket();
        byte[] before = changes.record(bucketKey);
        List<Result> results = decode(before);
        results.removeIf(result -> meta.shardTimeMillis() - result.timeMillis > Limits.IDEMPOTENCY_MILLIS);
        for (Result result : results) {
            if (Arrays.equals(result.key, wrapped.key)) {
                return result.fingerprint == fingerprint
                        ? repeated(result.stored, session)
                        : refusal(ErrorCode.IDEMPOTENCY_KEY_REUSED, session);
            }
        }
        if (results.size() >= BUCKET_RESULTS_MAX) {

            return refusal(ErrorCode.TOO_MANY_IDEMPOTENCY_KEYS, session);
        }
        OperationOutcome outcome = executor.apply(wrapped.write);
        if (outcome.isFinal()) {
            StoredResult stored =
                    new StoredResult(0, outcome.code(), outcome.revision(), outcome.number(), outcome.failedIndex());
            results.add(new Result(wrapped.key, fingerprint, meta.shardTimeMillis(), stored));
            saveForChild(bucketKey, before);
            changes.change(bucketKey, before, encode(results));
        }
        return outcome;
    }

    /** Both halves of a split inherit all buckets, so the first change after it keeps a copy for the child. */
    private void saveForChild(byte[] bucketKey, byte @Nullable [] before) {
        if (changes.isHandingOver() && changes.record(InternalKey.savedBucket(bucketKey)) == null) {
            changes.change(
                    InternalKey.savedBucket(bucketKey),
                    null,
                    before == null ? new byte[1] : Arrays.copyOf(before, before.length + 1));
        }
    }

    /** The internal key of the record that keeps the result of an IDEMPOTENT operation. */
    public static byte[] bucketOf(OperationCursor operation) {
        return unwrap(operation).bucket();
    }

    /** The write inside an IDEMPOTENT operation. */
    public static OperationCursor writeOf(OperationCursor operation) {
        return unwrap(operation).write;
    }

    private static Wrapped unwrap(OperationCursor operation) {
        FieldCursor fields = new FieldCursor();
        fields.reset(operation.array(), operation.bodyOffset(), operation.bodyLength());
        byte[] key = new byte[0];
        OperationCursor write = null;
        for (int field = fields.next(); field != 0; field = fields.next()) {
            // The fields that hold a write have the number of its type.
            Opcode type = field <= Opcode.BATCH.number() || field == IdempotentOp.TXN_FIELD_NUMBER
                    ? Opcode.inLog(field)
                    : null;
            if (type != null) {
                fields.expectDelimited();
                write = operation.inner(type, fields.offset(), fields.length());
            } else if (field == IdempotentOp.KEY_DIGEST_FIELD_NUMBER) {
                key = Arrays.copyOfRange(fields.array(), fields.offset(), fields.offset() + fields.length());
            }
        }
        if (write == null || key.length != Limits.IDEMPOTENCY_DIGEST_BYTES) {
            throw new MalformedBytesException("an idempotent operation without write or key");
        }
        return new Wrapped(key, write);
    }

    private static long fingerprint(OperationCursor write) {
        DigestSum sum = new DigestSum();
        sum.add(
                new byte[] {(byte) write.type().number()},
                Arrays.copyOfRange(write.array(), write.bodyOffset(), write.bodyOffset() + write.bodyLength()));
        return sum.value().high();
    }

    private static List<Result> decode(byte @Nullable [] bucket) {
        List<Result> results = new ArrayList<>();
        ByteReader in = new ByteReader(bucket == null ? new byte[0] : bucket);
        while (in.remaining() > 0) {
            byte[] key = in.readBytes(Limits.IDEMPOTENCY_DIGEST_BYTES);
            results.add(new Result(key, in.readLong(), in.readVarint(), SessionCodec.readResult(in)));
        }
        return results;
    }

    private static byte[] encode(List<Result> results) {
        ByteWriter out = new ByteWriter(48 * results.size());
        for (Result result : results) {
            out.writeBytes(result.key).writeLong(result.fingerprint).writeVarint(result.timeMillis);
            SessionCodec.writeResult(out, result.stored);
        }
        return out.toByteArray();
    }

    /** Not marked as a duplicate, which would tell the client that its sequence number was used before. */
    private static OperationOutcome repeated(StoredResult stored, long session) {
        return new OperationOutcome(
                stored.code(), stored.revision(), stored.number(), stored.failedIndex(), null, session, false);
    }

    private static OperationOutcome refusal(ErrorCode code, long session) {
        return new OperationOutcome(code, 0, 0, 0, null, session, false);
    }
}
