package io.ringkv.client;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.ChangeType;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.Reply;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Converts replies into results. Data that the caller may keep is copied, because a reply keeps its whole frame in
 * memory.
 */
final class Replies {

    private Replies() {}

    /** Converts a reply into a result. */
    @FunctionalInterface
    interface Reader<T> {

        /**
         * Returns the result.
         *
         * @throws RingKvException if the reply is an error
         * @throws InvalidProtocolBufferException if the body is malformed
         */
        T read(Reply reply, ShardRecord shard) throws InvalidProtocolBufferException;
    }

    static GetResult get(Reply reply, ShardRecord shard, Consistency consistency)
            throws InvalidProtocolBufferException {
        ReadFreshness freshness = freshness(reply, shard, consistency);
        if (ErrorCode.ofWire(reply.getCode()) == ErrorCode.KEY_NOT_FOUND) {
            return new GetResult(Optional.empty(), freshness);
        }
        succeed(reply);
        Entry entry = io.ringkv.rpc.GetResult.parseFrom(reply.getBody()).getEntry();
        return new GetResult(Optional.of(keyValue(entry)), freshness);
    }

    static PutResult put(Reply reply, ShardRecord shard) {
        succeed(reply);
        return new PutResult(shard.id(), reply.getRevision(), reply.getNumber());
    }

    static DeleteResult delete(Reply reply, ShardRecord shard) {
        succeed(reply);
        return new DeleteResult(shard.id(), reply.getNumber() != 0, reply.getRevision());
    }

    static IncrementResult increment(Reply reply, ShardRecord shard) {
        succeed(reply);
        return new IncrementResult(shard.id(), reply.getNumber(), reply.getRevision());
    }

    static CompareAndSetResult compareAndSet(Reply reply, ShardRecord shard) throws InvalidProtocolBufferException {
        ErrorCode code = ErrorCode.ofWire(reply.getCode());
        ShardId id = shard.id();
        if (code.family() != ErrorFamily.CONDITION_FAILED) {
            succeed(reply);
            return new CompareAndSetResult(id, true, reply.getRevision(), Optional.empty(), Optional.empty());
        }
        Optional<KeyValue> current =
                reply.getBody().isEmpty() ? Optional.empty() : Optional.of(keyValue(Entry.parseFrom(reply.getBody())));
        return new CompareAndSetResult(id, false, reply.getRevision(), Optional.of(code), current);
    }

    static BatchResult batch(Reply reply, ShardRecord shard) {
        ErrorCode code = ErrorCode.ofWire(reply.getCode());
        if (code.family() != ErrorFamily.CONDITION_FAILED) {
            succeed(reply);
            return new BatchResult(shard.id(), true, reply.getRevision(), Optional.empty(), OptionalInt.empty());
        }
        OptionalInt failedIndex = OptionalInt.of(reply.getFailedIndex());
        return new BatchResult(shard.id(), false, 0, Optional.of(code), failedIndex);
    }

    static ReadFreshness freshness(Reply reply, ShardRecord shard, Consistency consistency) {
        boolean known = consistency == Consistency.STALE && reply.getStalenessMillis() != 0;
        OptionalLong staleness = known ? OptionalLong.of(reply.getStalenessMillis()) : OptionalLong.empty();
        return new ReadFreshness(shard.id(), consistency, reply.getRevision(), staleness);
    }

    static KeyValue keyValue(Entry entry) {
        return new KeyValue(
                Bytes.wrap(entry.getKey().toByteArray()),
                Bytes.wrap(entry.getValue().toByteArray()),
                entry.getCreateRevision(),
                entry.getModRevision(),
                entry.getVersion());
    }

    /**
     * What an entry tells of its expiry: its lease, its deadline, or the rest of its TTL.
     *
     * @param shardTimeMillis 0 if the server is too old to send it
     */
    static KeyExpiry expiry(Entry entry, long shardTimeMillis) {
        long at = entry.getExpiresAt();
        return new KeyExpiry(
                ExpiryTime.isShardTime(at) && shardTimeMillis != 0
                        ? Optional.of(Duration.ofMillis(Math.max(0, at - shardTimeMillis)))
                        : Optional.empty(),
                entry.getLease().isEmpty() ? Optional.empty() : Optional.of(LeaseId.of(entry.getLease())),
                ExpiryTime.isWallClock(at)
                        ? Optional.of(Instant.ofEpochMilli(ExpiryTime.epochMillis(at)))
                        : Optional.empty());
    }

    /** The body of a reply that must be OK. */
    static <T> T body(Reply reply, Parser<T> parser) {
        succeed(reply);
        try {
            return parser.parseFrom(reply.getBody());
        } catch (InvalidProtocolBufferException e) {
            throw new RingKvException(ErrorCode.MALFORMED_FRAME, "The reply has a malformed body", e);
        }
    }

    /** Throws the error that the reply carries, if any. */
    static void succeed(Reply reply) {
        if (reply.getCode() != 0) {
            throw RingKvException.fromWire(reply.getCode(), reply.getMessage(), reply.getRetryAfterMillis());
        }
    }

    static WatchEvent event(Change change) {
        KeyValue entry = keyValue(change.getEntry());
        Optional<KeyValue> previous =
                change.hasPrevious() ? Optional.of(keyValue(change.getPrevious())) : Optional.empty();
        return change.getType() == ChangeType.CHANGE_TYPE_PUT
                ? new WatchEvent.Put(entry, previous)
                : new WatchEvent.Delete(
                        entry.key(), entry.modRevision(), change.getType() == ChangeType.CHANGE_TYPE_EXPIRE, previous);
    }
}
