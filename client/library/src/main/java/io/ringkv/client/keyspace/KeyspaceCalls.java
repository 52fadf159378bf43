package io.ringkv.client.keyspace;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.Consistency;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceUpload;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * Sends the operations of keyspace.proto for one keyspace. A future fails unless the reply's code is OK. For RingKV's
 * own servers and tools; not API.
 */
public final class KeyspaceCalls {
    /** Keeps each part on the replication stream, so that an upload does not delay the shard's other writes. */
    private static final int PART_BYTES = 192 << 10;

    private final ShardCalls calls;
    private final String name;
    private final Duration timeout;

    public KeyspaceCalls(ShardCalls calls, String name, Duration timeout) {
        this.calls = calls;
        this.name = name;
        this.timeout = timeout;
    }

    public ShardCalls calls() {
        return calls;
    }

    public String name() {
        return name;
    }

    public Duration timeout() {
        return timeout;
    }

    public CompletableFuture<KeyspacePage> read(KeyspaceReadOp.Builder read) {
        return read(read.setName(name).build(), Consistency.CONSISTENCY_LINEARIZABLE);
    }

    /** Reads the state of any replica, which may be old. */
    public CompletableFuture<KeyspacePage> readStale(KeyspaceReadOp.Builder read) {
        return read(read.setName(name).build(), Consistency.CONSISTENCY_STALE);
    }

    private CompletableFuture<KeyspacePage> read(KeyspaceReadOp read, Consistency consistency) {
        return call(OperationType.OPERATION_TYPE_KEYSPACE_READ, read, consistency)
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

    /** Whether a transaction exceeds what one operation may have, in bytes or in elements. */
    public static boolean needsUpload(KeyspaceTxn txn) {
        if (txn.getSerializedSize() <= PART_BYTES) {
            return false;
        }
        List<KeyspaceTxn.Step> steps = KeyspaceMessages.allSteps(txn);
        return txn.getSerializedSize() > Limits.MAX_BATCH_BYTES
                || steps.size() > KeyspaceMessages.LARGEST_TXN_OPERATIONS
                || steps.stream().anyMatch(step -> isLarge(step.getPut().getValue()));
    }

    private static boolean isLarge(ByteString value) {
        return value.size() > KeyspaceMessages.MAX_REQUEST_BYTES;
    }

    /** Sends a write of any size. */
    public CompletableFuture<Reply> write(KeyspaceWriteOp.Builder write, RandomGenerator random) {
        return needsUpload(write.getTxn())
                ? upload(write.getTxn(), random, part -> write(write.clone().setUpload(part)))
                : write(write);
    }

    /** Loads entries, of which one may have a value of any size. */
    public CompletableFuture<Reply> load(long id, KeyspaceAdminOp.Load load, RandomGenerator random) {
        return load.getEntriesList().stream().anyMatch(entry -> isLarge(entry.getValue()))
                ? upload(
                        load,
                        random,
                        part -> administer(
                                id,
                                KeyspaceAdminOp.newBuilder()
                                        .setLoad(KeyspaceAdminOp.Load.newBuilder()
                                                .setUpload(part))))
                : administer(id, KeyspaceAdminOp.newBuilder().setLoad(load));
    }

    /** Sends a step of a mirror, of any size. */
    public CompletableFuture<Reply> mirror(long id, MirrorStep step, RandomGenerator random) {
        Function<MirrorStep, CompletableFuture<Reply>> send =
                each -> administer(id, KeyspaceAdminOp.newBuilder().setMirror(each));
        return step.getSerializedSize() <= 2 * PART_BYTES
                ? send.apply(step)
                : upload(
                        step,
                        random,
                        part -> send.apply(MirrorStep.newBuilder()
                                .setOwner(step.getOwner())
                                .setUpload(part)
                                .build()));
    }

    private static CompletableFuture<Reply> upload(
            MessageLite whole, RandomGenerator random, Function<KeyspaceUpload, CompletableFuture<Reply>> send) {
        ByteString bytes = whole.toByteString();
        long id = random.nextLong();
        CompletableFuture<Reply> sent = CompletableFuture.completedFuture(Reply.getDefaultInstance());
        for (int at = 0; at < bytes.size(); at += PART_BYTES) {
            KeyspaceUpload part = KeyspaceUpload.newBuilder()
                    .setId(id)
                    .setIndex(at / PART_BYTES)
                    .setData(bytes.substring(at, Math.min(bytes.size(), at + PART_BYTES)))
                    .setLast(at + PART_BYTES >= bytes.size())
                    .build();
            sent = sent.thenCompose(earlier -> send.apply(part));
        }
        return sent;
    }

    public CompletableFuture<Reply> administer(long id, KeyspaceAdminOp.Builder change) {
        return call(
                OperationType.OPERATION_TYPE_KEYSPACE_ADMIN,
                change.setName(name).setId(id).build());
    }

    /** Creates the keyspace, and returns its id. It does not {@linkplain KeyspaceLives#end end} a former one. */
    public CompletableFuture<Long> create(KeyspaceAdminOp.Create.Builder create, RandomGenerator random) {
        long id = random.nextLong(1, Long.MAX_VALUE);
        return administer(
                        id,
                        KeyspaceAdminOp.newBuilder().setCreate(create.clone().setHasEndedFormer(true)))
                .thenApply(created -> id);
    }

    /** Creates an empty keyspace in place of the deleted or unused record of its name, and returns its id. */
    public CompletableFuture<Long> createEmpty(KeyspaceRecord former, KeyspaceLimits limits, RandomGenerator random) {
        return create(
                KeyspaceAdminOp.Create.newBuilder().setFormerId(former.getId()).setLimits(limits), random);
    }

    /**
     * Makes the shard refuse servers whose access rules are older than this version. A server that is down, or cut off
     * from the managers, would otherwise keep admitting the former users.
     */
    public CompletableFuture<Reply> requireAccessVersion(long id, long version) {
        return administer(id, KeyspaceAdminOp.newBuilder().setAccessVersion(version));
    }

    /** Sets the limits that are not 0. */
    public CompletableFuture<Reply> setLimits(long id, KeyspaceLimits limits) {
        return administer(id, KeyspaceAdminOp.newBuilder().setSetLimits(limits));
    }

    /** Like {@link #setLimits}, but sends nothing if the present limits would stay as they are. */
    public CompletableFuture<?> setLimitsIfChanged(long id, KeyspaceLimits present, KeyspaceLimits wanted) {
        return present.toBuilder().mergeFrom(wanted).build().equals(present)
                ? CompletableFuture.allOf()
                : setLimits(id, wanted);
    }

    /** Begins the deletion. The name of a large keyspace is free only after its keys have been removed. */
    public CompletableFuture<Reply> delete(long id) {
        return administer(id, KeyspaceAdminOp.newBuilder().setDelete(true));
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
