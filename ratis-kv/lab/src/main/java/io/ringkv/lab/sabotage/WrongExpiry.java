package io.ringkv.lab.sabotage;

import com.google.protobuf.ByteString;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.Reservation;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.Opcode;
import io.ringkv.lab.sabotage.hook.EntryRule;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.TxnOp;
import io.ringkv.server.main.ServerParts;
import io.ringkv.shard.InternalKey;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.ExpireKeysOp;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Sabotages that delete keys which have not expired. */
final class WrongExpiry {
    /**
     * After this time, an unanswered lookup of leases counts as "no leases". Two such timeouts must fit into an
     * election: the first makes the leader look up its leases, and the second ends them.
     */
    private static final long SILENCE_MILLIS = 200;

    private static final long CLIENT_ID = 1;

    private WrongExpiry() {}

    /**
     * The keys that a leader found due are deleted, even those that were overwritten meanwhile. Each gets a plain
     * deletion after the expiry, which changes nothing if the key has rightly expired.
     */
    static EntryRule withoutDeadlineCheck() {
        return (place, to) -> {
            EntryRule.copy(place.operation(), to);
            if (place.operation().type() != Opcode.EXPIRE_KEYS) {
                return;
            }
            // The operation is alone in its entry, so the following numbers are unused.
            long sequence = place.number();
            for (ByteString key :
                    Protobuf.body(ExpireKeysOp.parser(), place.operation()).getKeysList()) {
                if (key.byteAt(0) == InternalKey.DATA) {
                    byte[] body = DeleteOp.newBuilder()
                            .setKey(ByteString.copyFrom(InternalKey.userKey(key.toByteArray())))
                            .build()
                            .toByteArray();
                    sequence++;
                    to.addOpening(
                            Opcode.DELETE,
                            CLIENT_ID,
                            CLIENT_ID,
                            Limits.SESSION_IDLE_MILLIS,
                            sequence,
                            sequence,
                            body,
                            0,
                            body.length);
                }
            }
        };
    }

    /** A leader that gets no answer about leases takes them for absent. */
    static ServerParts withSilenceAsEnd() {
        return new ServerParts() {
            @Override
            public ShardCalls calls(ShardCalls calls) {
                return new Impatient(calls);
            }
        };
    }

    private static final class Impatient implements ShardCalls {
        private final ShardCalls real;

        Impatient(ShardCalls real) {
            this.real = real;
        }

        @Override
        public CompletableFuture<Reply> call(OperationRequest request) {
            CompletableFuture<Reply> reply = real.call(request);
            Reply noLeases = Reply.getDefaultInstance();
            return request.type() == OperationType.OPERATION_TYPE_LEASES
                    ? reply.exceptionally(failure -> noLeases)
                            .completeOnTimeout(noLeases, SILENCE_MILLIS, TimeUnit.MILLISECONDS)
                    : reply;
        }

        @Override
        public CompletableFuture<Reply> call(Reservation reservation, TxnOp operation, Duration timeout) {
            return real.call(reservation, operation, timeout);
        }

        @Override
        public CompletableFuture<Reservation> reserve(ShardId shard, Duration timeout) {
            return real.reserve(shard, timeout);
        }
    }
}
