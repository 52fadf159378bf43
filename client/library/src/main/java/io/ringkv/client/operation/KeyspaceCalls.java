package io.ringkv.client.operation;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.Consistency;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/**
 * Sends the operations of keyspace.proto for one keyspace. A future fails unless the reply's code is OK. For RingKV's own
 * servers and tools; not API.
 */
public record KeyspaceCalls(ShardCalls calls, String name, Duration timeout) {
    public CompletableFuture<KeyspacePage> read(KeyspaceReadOp.Builder read) {
        return call(
                        OperationType.OPERATION_TYPE_KEYSPACE_READ,
                        read.setName(name).build())
                .thenApply(reply -> body(KeyspacePage.parser(), reply));
    }

    /** Reads the state of any replica, which may be old. */
    public CompletableFuture<KeyspacePage> readStale(KeyspaceReadOp.Builder read) {
        return call(
                        OperationType.OPERATION_TYPE_KEYSPACE_READ,
                        read.setName(name).build(),
                        Consistency.CONSISTENCY_STALE)
                .thenApply(reply -> body(KeyspacePage.parser(), reply));
    }

    /** The record of the name in any state. It has no fields if the name was never used. */
    public CompletableFuture<KeyspaceRecord> describe() {
        return read(KeyspaceReadOp.newBuilder().setDescribe(true)).thenApply(page -> page.getKeyspaces(0));
    }

    public CompletableFuture<Reply> write(KeyspaceWriteOp.Builder write) {
        return call(
                write.hasRenew()
                        ? OperationType.OPERATION_TYPE_KEYSPACE_RENEW
                        : OperationType.OPERATION_TYPE_KEYSPACE_WRITE,
                write.setName(name).build());
    }

    public CompletableFuture<Reply> administer(long id, KeyspaceAdminOp.Builder change) {
        return call(
                OperationType.OPERATION_TYPE_KEYSPACE_ADMIN,
                change.setName(name).setId(id).build());
    }

    /** Creates the keyspace, and returns its id. */
    public CompletableFuture<Long> create(KeyspaceAdminOp.Create.Builder create, RandomGenerator random) {
        long id = random.nextLong(1, Long.MAX_VALUE);
        return administer(id, KeyspaceAdminOp.newBuilder().setCreate(create)).thenApply(created -> id);
    }

    public RingKvException notFound() {
        return new RingKvException(
                ErrorCode.KEYSPACE_NOT_FOUND, "The keyspace " + name + " does not exist or is not open");
    }

    private CompletableFuture<Reply> call(OperationType type, MessageLite body) {
        return call(type, body, Consistency.CONSISTENCY_LINEARIZABLE);
    }

    private CompletableFuture<Reply> call(OperationType type, MessageLite body, Consistency consistency) {
        OperationRequest.Target target = OperationRequest.Target.key(KeyspaceMessages.tokenOf(name));
        return calls.call(ShardCalls.request(type, body, target, consistency, timeout))
                .thenApply(reply -> {
                    if (reply.getCode() != 0) {
                        throw reply.getCode() == ErrorCode.KEYSPACE_NOT_FOUND.number()
                                ? notFound()
                                : RingKvException.fromWire(reply.getCode(), reply.getMessage(), 0);
                    }
                    return reply;
                });
    }

    /** Parses the body of a reply. */
    public static <T> T body(Parser<T> parser, Reply reply) {
        try {
            return parser.parseFrom(reply.getBody());
        } catch (InvalidProtocolBufferException e) {
            throw new RingKvException(ErrorCode.MALFORMED_FRAME, "The shard of the keyspace sent an invalid reply", e);
        }
    }
}
