package io.ringkv.common.wire;

import com.google.protobuf.ByteString;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.Token;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnWrite;
import java.nio.ByteBuffer;
import java.util.List;

/** What clients and servers both need to know about the messages of transactions and leases. */
public final class TxnMessages {
    /** The number in a TXN_CONFLICT that the hold of a backup or a split has caused. */
    public static final long HELD = 1;

    private TxnMessages() {}

    /** The key of a write; empty if the item holds no operation. */
    public static ByteString keyOf(BatchItem item) {
        return switch (item.getOperationCase()) {
            case PUT -> item.getPut().getKey();
            case DELETE -> item.getDelete().getKey();
            case COMPARE_AND_SET -> item.getCompareAndSet().getKey();
            case INCREMENT -> item.getIncrement().getKey();
            case OPERATION_NOT_SET -> ByteString.EMPTY;
        };
    }

    /** The size that counts against {@link Limits#MAX_TXN_BYTES}. */
    public static long bytesOf(List<TxnCheck> checks, List<TxnWrite> writes) {
        return TxnOp.newBuilder()
                .addAllChecks(checks)
                .addAllWrites(writes)
                .build()
                .getSerializedSize();
    }

    /** The id of the lease that was granted under this token at this revision. */
    public static ByteString leaseId(Token token, long revision) {
        return ByteString.copyFrom(ByteBuffer.allocate(Limits.LEASE_ID_BYTES)
                .putLong(token.bits())
                .putLong(revision)
                .flip());
    }

    /** The token that determines the shard of a lease. */
    public static Token tokenOf(ByteString lease) {
        return new Token(lease.asReadOnlyByteBuffer().getLong());
    }

    /** The revision at which a lease was granted. */
    public static long revisionOf(ByteString lease) {
        return lease.substring(Long.BYTES).asReadOnlyByteBuffer().getLong();
    }
}
