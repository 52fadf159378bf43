package io.ringkv.client.operation;

import com.google.protobuf.ByteString;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.Consistency;
import io.ringkv.rpc.OperationType;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * A request to one shard.
 *
 * @param type the operation type
 * @param body the operation, encoded once; for a write, these bytes are appended to the log
 * @param target how to find the shard
 * @param consistency the consistency level of a read
 * @param bulk whether it uses the bulk stream
 * @param timeout the time within which the request must complete
 * @param claim the id of its transaction's claim; 0 if there is none
 * @param holdMillis how long its transaction may keep the keys; 0 outside of transactions
 */
public record OperationRequest(
        OperationType type,
        ByteString body,
        Target target,
        Consistency consistency,
        boolean bulk,
        Duration timeout,
        long claim,
        long holdMillis) {

    /** The claim id of an attempt that has no claim, but whose successor would. The ids of claims are higher. */
    public static final long UNCLAIMED = 1;

    /** No component may be null. */
    public OperationRequest {
        Objects.requireNonNull(type, "type");
        Objects.requireNonNull(body, "body");
        Objects.requireNonNull(target, "target");
        Objects.requireNonNull(consistency, "consistency");
        Objects.requireNonNull(timeout, "timeout");
    }

    /** A request outside of a transaction. */
    public OperationRequest(
            OperationType type,
            ByteString body,
            Target target,
            Consistency consistency,
            boolean bulk,
            Duration timeout) {
        this(type, body, target, consistency, bulk, timeout, 0, 0);
    }

    /** Returns a copy that belongs to a transaction. */
    public OperationRequest inTransaction(long claimId, long millis) {
        return new OperationRequest(type, body, target, consistency, bulk, timeout, claimId, millis);
    }

    /** Whether it changes anything. */
    public boolean isWrite() {
        return Opcode.of(type).isWrite();
    }

    /** Whether only the leader can serve it. */
    public boolean needsLeader() {
        return isWrite() || consistency == Consistency.CONSISTENCY_LINEARIZABLE;
    }

    /** How the shard of a request is found. */
    public sealed interface Target {

        /** The shard of one key. */
        static Target key(Token token) {
            return new Keys(token, List.of());
        }

        /**
         * The shard that owns all the keys when the request is sent.
         *
         * @param first position of the first key
         * @param others positions of further keys
         */
        record Keys(Token first, List<Token> others) implements Target {

            /** Copies the list. */
            public Keys {
                Objects.requireNonNull(first, "first");
                others = List.copyOf(others);
            }
        }

        /**
         * A specific shard, with its current range.
         *
         * @param shard its number
         */
        record Shard(ShardId shard) implements Target {

            /** The shard may not be null. */
            public Shard {
                Objects.requireNonNull(shard, "shard");
            }
        }
    }
}
