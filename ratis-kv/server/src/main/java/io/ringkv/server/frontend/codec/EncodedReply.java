package io.ringkv.server.frontend.codec;

import com.google.protobuf.MessageLite;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.rpc.Failure;
import io.ringkv.rpc.ShardRecord;
import io.ringkv.rpc.Timelines;
import io.ringkv.server.replica.ReplicaFault;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.store.query.QueryResult;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The reply to one request, written as the protobuf message {@code Reply} straight into a frame; the fields are
 * described in {@code kv.proto}. Created, completed and written by one thread.
 */
public final class EncodedReply {
    private static final int ID = 1;
    private static final int CODE = 2;
    private static final int REVISION = 3;
    private static final int NUMBER = 4;
    private static final int FAILED_INDEX = 5;
    private static final int BODY = 6;
    private static final int MESSAGE = 7;
    private static final int LEADER_HINT = 8;
    private static final int NEWER_RECORD = 9;
    private static final int RETRY_AFTER_MILLIS = 10;
    private static final int SESSION = 11;
    private static final int NOT_PROPOSED = 12;
    private static final int STALENESS_MILLIS = 13;
    private static final int DUPLICATE = 14;
    private static final int LOAD = 15;
    private static final int REVISION_SEEN = 16;
    private static final int TIMELINES = 40;
    private static final int FAULT = 60;

    private static final byte[] NOTHING = {};

    /** The standard message of each code, encoded once because failed conditions are common. */
    private static final Map<ErrorCode, byte[]> GENERAL_MESSAGES = generalMessages();

    private final ErrorCode code;
    private long revision;
    private long number;
    private int failedIndex;
    private byte[] encodedBody = NOTHING;
    private @Nullable ReadResultWriter entries;
    private byte[] message = NOTHING;
    private long leaderHint;
    private byte[] newerRecord = NOTHING;
    private int retryAfterMillis;
    private long session;
    private boolean notAppended;
    private long stalenessMillis;
    private boolean duplicate;
    private long revisionSeen;
    private byte[] timelines = NOTHING;
    private byte[] fault = NOTHING;

    private EncodedReply(ErrorCode code) {
        this.code = code;
    }

    /** The answer to a write that reached the state machine. */
    public static EncodedReply of(OperationOutcome outcome) {
        EncodedReply answer = new EncodedReply(outcome.code());
        answer.revision = outcome.revision();
        answer.number = outcome.number();
        answer.failedIndex = outcome.failedIndex();
        answer.session = outcome.session();
        answer.duplicate = outcome.duplicate();
        byte[] current = outcome.current();
        if (current != null) {
            answer.encodedBody = current;
        }
        if (outcome.code() != ErrorCode.OK) {
            answer.message = generalMessage(outcome.code());
        }
        return answer;
    }

    /** The answer to a read that found something, or an empty page. */
    public static EncodedReply found(ReadResultWriter entries, long revision) {
        EncodedReply answer = new EncodedReply(ErrorCode.OK);
        answer.entries = entries;
        answer.revision = revision;
        return answer;
    }

    /** The answer to a read of a key that does not exist. */
    public static EncodedReply absent(long revision) {
        EncodedReply answer = new EncodedReply(ErrorCode.KEY_NOT_FOUND);
        answer.message = generalMessage(ErrorCode.KEY_NOT_FOUND);
        answer.revision = revision;
        return answer;
    }

    /** A rejection, with the hints that the client needs for its retry. */
    public static EncodedReply of(Refusal refusal) {
        EncodedReply answer = new EncodedReply(refusal.code());
        answer.message = refusal.message().getBytes(StandardCharsets.UTF_8);
        answer.notAppended = refusal.notAppended();
        answer.retryAfterMillis = refusal.retryAfterMillis();
        ServerId leader = refusal.leader();
        if (leader != null) {
            answer.leaderHint = leader.value();
        }
        ShardRecord record = refusal.newerRecord();
        if (record != null) {
            answer.newerRecord = record.toByteArray();
        }
        ReplicaFault fault = refusal.fault();
        if (fault != null) {
            answer.fault = Failure.newBuilder()
                    .setCode(fault.code().number())
                    .setMessage(fault.reason())
                    .build()
                    .toByteArray();
        }
        return answer;
    }

    /** The answer to a read of history or leases. */
    public static EncodedReply of(QueryResult result) {
        EncodedReply answer = new EncodedReply(result.code());
        MessageLite body = result.body();
        answer.revision = result.revision();
        answer.encodedBody = body == null ? NOTHING : body.toByteArray();
        answer.message = body == null
                ? Refusal.text(result.code(), result.sentence()).getBytes(StandardCharsets.UTF_8)
                : NOTHING;
        return answer;
    }

    /** Sets the second number of a read's result. */
    public EncodedReply withNumber(long value) {
        number = value;
        return this;
    }

    /** Says which history was read. */
    public EncodedReply withTimelines(@Nullable Timelines read) {
        timelines = read == null ? NOTHING : read.toByteArray();
        return this;
    }

    public long revision() {
        return revision;
    }

    /** Says how old the state may be that was read. */
    public EncodedReply withStaleness(long millis) {
        stalenessMillis = millis;
        return this;
    }

    /** Says how new the state was in which a write found nothing to change. */
    public EncodedReply withRevisionSeen(long ofShard) {
        revisionSeen = ofShard;
        return this;
    }

    public ErrorCode code() {
        return code;
    }

    /** Bytes of the body, which dominate the size of an answer. */
    public int bodySize() {
        return entries == null ? encodedBody.length : entries.size();
    }

    /** Leaves out the body; only for bodies the protocol calls optional. */
    public void dropOptionalBody() {
        encodedBody = NOTHING;
    }

    /**
     * Writes the reply as a field of the message that carries it.
     *
     * @param field number of that field
     * @param id number of the request
     * @param load how busy the server is, 0 to 100
     */
    public void writeTo(WireBuffer out, int field, long id, int load) {
        int bodySize = bodySize();
        int size = sizeWithoutBody(id, load) + WireBuffer.sizeOfBytes(BODY, bodySize);
        out.reserve(WireBuffer.sizeOfMessage(field, size));
        out.writeHeader(field, size);
        out.writeVarint(ID, id);
        out.writeVarint(CODE, code.number());
        out.writeVarint(REVISION, revision);
        out.writeSigned(NUMBER, number);
        out.writeVarint(FAILED_INDEX, failedIndex);
        if (entries != null && bodySize > 0) {
            out.writeHeader(BODY, bodySize);
            entries.writeTo(out);
        } else {
            out.writeBytes(BODY, encodedBody);
        }
        out.writeBytes(MESSAGE, message);
        out.writeFixed(LEADER_HINT, leaderHint);
        out.writeBytes(NEWER_RECORD, newerRecord);
        out.writeVarint(RETRY_AFTER_MILLIS, retryAfterMillis);
        out.writeVarint(SESSION, session);
        out.writeBool(NOT_PROPOSED, notAppended);
        out.writeVarint(STALENESS_MILLIS, stalenessMillis);
        out.writeBool(DUPLICATE, duplicate);
        out.writeVarint(LOAD, load);
        out.writeVarint(REVISION_SEEN, revisionSeen);
        out.writeBytes(TIMELINES, timelines);
        out.writeBytes(FAULT, fault);
    }

    private int sizeWithoutBody(long id, int load) {
        return WireBuffer.sizeOfVarint(ID, id)
                + WireBuffer.sizeOfVarint(CODE, code.number())
                + WireBuffer.sizeOfVarint(REVISION, revision)
                + WireBuffer.sizeOfSigned(NUMBER, number)
                + WireBuffer.sizeOfVarint(FAILED_INDEX, failedIndex)
                + WireBuffer.sizeOfBytes(MESSAGE, message.length)
                + WireBuffer.sizeOfFixed(LEADER_HINT, leaderHint)
                + WireBuffer.sizeOfBytes(NEWER_RECORD, newerRecord.length)
                + WireBuffer.sizeOfVarint(RETRY_AFTER_MILLIS, retryAfterMillis)
                + WireBuffer.sizeOfVarint(SESSION, session)
                + WireBuffer.sizeOfBool(NOT_PROPOSED, notAppended)
                + WireBuffer.sizeOfVarint(STALENESS_MILLIS, stalenessMillis)
                + WireBuffer.sizeOfBool(DUPLICATE, duplicate)
                + WireBuffer.sizeOfVarint(LOAD, load)
                + WireBuffer.sizeOfVarint(REVISION_SEEN, revisionSeen)
                + WireBuffer.sizeOfBytes(TIMELINES, timelines.length)
                + WireBuffer.sizeOfBytes(FAULT, fault.length);
    }

    private static byte[] generalMessage(ErrorCode code) {
        return GENERAL_MESSAGES.getOrDefault(code, NOTHING);
    }

    private static Map<ErrorCode, byte[]> generalMessages() {
        Map<ErrorCode, byte[]> messages = new EnumMap<>(ErrorCode.class);
        for (ErrorCode code : ErrorCode.values()) {
            messages.put(code, Refusal.text(code, code.meaning()).getBytes(StandardCharsets.UTF_8));
        }
        return messages;
    }
}
