package io.ringkv.support.replica;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.grpc.Channel;
import io.ringkv.client.Bytes;
import io.ringkv.common.Sha256;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.Consistency;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.ExecuteRequest;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.GetResult;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.ScanResult;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.support.replica.KeyReplica.Role;
import io.ringkv.support.rpc.ChannelCache;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Sends stale reads to chosen replicas. Unlike the client it never retries and never turns to another replica, so each
 * answer is the state of the server that was asked. It needs no manager. Thread-safe; futures complete on an event
 * loop.
 */
public final class ReplicaReader {

    private static final ByteString ANY = ByteString.copyFromUtf8("a");

    /** Only a confirmed leader answers a linearizable read, and this one touches no store. */
    private static final ScanOp EMPTY_RANGE =
            ScanOp.newBuilder().setStart(ANY).setEnd(ANY).setLimit(1).build();

    private final Function<HostPort, Channel> channels;
    private final ShardMap map;
    private final long timeoutMillis;

    /**
     * @param channels must have room for a connection to each replica of a shard; the caller closes it
     * @param timeout of each request
     */
    public ReplicaReader(ChannelCache channels, ShardMap map, Duration timeout) {
        this(channels::to, map, timeout);
    }

    /** The same with any source of channels. */
    public ReplicaReader(Function<HostPort, Channel> channels, ShardMap map, Duration timeout) {
        this.channels = channels;
        this.map = map;
        this.timeoutMillis = timeout.toMillis();
        LimitChecks.checkRequestTimeoutMillis(timeoutMillis);
    }

    /**
     * The shard that a key belongs to.
     *
     * @throws RingKvException if the key is empty or too long, or the shards are not placed yet
     */
    public ShardRecord shardOf(Bytes key) {
        LimitChecks.checkKeyLength(key.size());
        Token token = KeyHash.token(key.toByteArray());
        ShardRecord shard = map.shardFor(token);
        if (shard == null) {
            throw new RingKvException(ErrorCode.NOT_PLACED, "No shard holds token " + token + " yet");
        }
        return shard;
    }

    /**
     * Reads a key on all its replicas at once. The future does not fail: each replica carries its own failure.
     *
     * @throws RingKvException as {@link #shardOf}
     */
    public CompletableFuture<List<KeyReplica>> lookUp(Bytes key) {
        ShardRecord shard = shardOf(key);
        List<CompletableFuture<KeyReplica>> replicas = shard.voters().stream()
                .map(map::server)
                .filter(Objects::nonNull)
                .map(server -> lookUp(server, shard, key))
                .toList();
        return CompletableFuture.allOf(replicas.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> replicas.stream().map(CompletableFuture::join).toList());
    }

    /** Reads one page of a replica. A failure is one that {@link FailureStatus#toException} understands. */
    public CompletableFuture<ScanResult> scan(ServerRecord server, ShardRecord shard, ScanOp page) {
        return send(server, shard, OperationType.OPERATION_TYPE_SCAN, page, Consistency.CONSISTENCY_STALE)
                .thenApply(reply -> body(reply, ScanResult.parser()));
    }

    private CompletableFuture<KeyReplica> lookUp(ServerRecord server, ShardRecord shard, Bytes key) {
        GetOp get = GetOp.newBuilder()
                .setKey(ByteString.copyFrom(key.asByteBuffer()))
                .build();
        CompletableFuture<Role> role = send(
                        server,
                        shard,
                        OperationType.OPERATION_TYPE_SCAN,
                        EMPTY_RANGE,
                        Consistency.CONSISTENCY_LINEARIZABLE)
                .handle((reply, failure) -> failure == null ? role(reply) : Role.UNKNOWN);
        return send(server, shard, OperationType.OPERATION_TYPE_GET, get, Consistency.CONSISTENCY_STALE)
                .thenCombine(role, (reply, known) -> stored(server, known, reply))
                .exceptionally(
                        failure -> new KeyReplica(server, Role.UNKNOWN, 0, null, FailureStatus.toException(failure)));
    }

    private static Role role(Reply reply) {
        if (reply.getCode() == 0) {
            return Role.LEADER;
        }
        return ErrorCode.ofWire(reply.getCode()) == ErrorCode.NOT_LEADER ? Role.FOLLOWER : Role.UNKNOWN;
    }

    private static KeyReplica stored(ServerRecord server, Role role, Reply reply) {
        if (ErrorCode.ofWire(reply.getCode()) == ErrorCode.KEY_NOT_FOUND) {
            return new KeyReplica(server, role, reply.getRevision(), null, null);
        }
        Entry entry = body(reply, GetResult.parser()).getEntry();
        KeyReplica.Value value = new KeyReplica.Value(
                entry.getModRevision(), entry.getVersion(), entry.getValue().size(), sha256(entry.getValue()));
        return new KeyReplica(server, role, reply.getRevision(), value, null);
    }

    private CompletableFuture<Reply> send(
            ServerRecord server, ShardRecord shard, OperationType type, MessageLite body, Consistency consistency) {
        ExecuteRequest request = ExecuteRequest.newBuilder()
                .setClusterId(IdMessages.toBytes(map.cluster()))
                .setRequest(Request.newBuilder()
                        .setId(1)
                        .setShard(shard.id().value())
                        .setIncarnation(shard.incarnation())
                        .setRangeEpoch(shard.rangeEpoch())
                        .setType(type)
                        .setBody(body.toByteString())
                        .setConsistency(consistency)
                        .setBudgetMillis((int) timeoutMillis))
                .build();
        KvGrpc.KvStub stub = KvGrpc.newStub(channels.apply(HostPort.parse(server.clientAddress())))
                .withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS);
        return Unary.call(stub::execute, request).handle((answer, failure) -> {
            if (failure != null) {
                throw unanswered(server, FailureStatus.toException(failure));
            }
            return answer.getReply();
        });
    }

    /** A call that times out counts as an unknown outcome, which makes no sense for a read. */
    private static RingKvException unanswered(ServerRecord server, RingKvException failure) {
        if (failure.code() != ErrorCode.OUTCOME_UNKNOWN && failure.code() != ErrorCode.UNAVAILABLE) {
            return failure;
        }
        return RingKvException.builder(ErrorCode.UNAVAILABLE)
                .sentence("Server " + server.label() + " does not answer at " + server.clientAddress())
                .reason(failure.details().getOrDefault(FailureStatus.REASON, ""))
                .advice("See ringkv status")
                .build();
    }

    private static <T> T body(Reply reply, Parser<T> parser) {
        if (reply.getCode() != 0) {
            throw RingKvException.fromWire(reply.getCode(), reply.getMessage(), reply.getRetryAfterMillis());
        }
        try {
            return parser.parseFrom(reply.getBody());
        } catch (InvalidProtocolBufferException e) {
            throw new RingKvException(ErrorCode.INTERNAL, "The server's reply is malformed", e);
        }
    }

    private static String sha256(ByteString value) {
        return HexFormat.of().formatHex(Sha256.of(value.toByteArray()));
    }
}
