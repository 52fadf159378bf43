package io.ringkv.server.frontend.access;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.ringkv.auth.Caller;
import io.ringkv.auth.rules.AccessChanges;
import io.ringkv.auth.rules.Requirement;
import io.ringkv.auth.rules.Rights;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.limit.Limits;
import io.ringkv.rpc.GrantOp;
import io.ringkv.rpc.IdempotentOp;
import io.ringkv.rpc.OnBehalfOf;
import io.ringkv.rpc.OpenOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.support.Secrets;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.RequestHeader;
import io.ringkv.shard.TableUsage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * Binds sessions, idempotency keys, leases and pins to their user. The log has no field for the user, so the leader
 * puts the user's tag into the identifiers before it proposes them. Pure.
 *
 * <p>Invariant: all attempts of a write get the same identifiers, or it could be applied twice. They therefore depend
 * on who the caller claims to be, and not on whether authentication is enabled.
 */
public final class Ownership {
    /** Odd, with its bits spread. */
    private static final long SPREAD = 0x9E3779B97F4A7C15L;

    private Ownership() {}

    /** Rewrites the identifiers of a valid write in place. */
    public static void bind(Caller caller, OperationType type, RequestHeader request, @Nullable MessageBody body) {
        byte[] clientId = request.clientId;
        boolean isUser = !caller.claim().user().isEmpty();
        if (isUser && clientId != null) {
            tagClient(clientId, 0, caller.tag());
        }
        if (isUser && type == OperationType.OPERATION_TYPE_OPEN) {
            tagClient(request.frame, offsetOf(request, OpenOp.CLIENT_ID_FIELD_NUMBER), caller.tag());
        }
        OnBehalfOf other = request.onBehalfOf;
        String user = other == null ? caller.claim().user() : other.getUser();
        if (!user.isEmpty() && type == OperationType.OPERATION_TYPE_GRANT) {
            // The low half of the token, which leaves it in its shard.
            ByteBuffer.wrap(request.frame)
                    .order(ByteOrder.LITTLE_ENDIAN)
                    .putInt(offsetOf(request, GrantOp.TOKEN_FIELD_NUMBER), AccessChanges.tag(user));
        }
        if (!user.isEmpty() && body != null && body.pinsForReader()) {
            ByteBuffer.wrap(request.frame)
                    .order(ByteOrder.LITTLE_ENDIAN)
                    .putInt(offsetOf(request, RetainOp.READER_FIELD_NUMBER), AccessChanges.tag(user));
        }
        if (!user.isEmpty() && type == OperationType.OPERATION_TYPE_IDEMPOTENT) {
            int offset = offsetOf(request, IdempotentOp.KEY_DIGEST_FIELD_NUMBER);
            Secrets.digest(ByteString.copyFrom(request.frame, offset, Limits.IDEMPOTENCY_DIGEST_BYTES)
                            .concat(ByteString.copyFromUtf8(user)))
                    .substring(0, Limits.IDEMPOTENCY_DIGEST_BYTES)
                    .copyTo(request.frame, offset);
        }
    }

    /** The id of the reader in a RETAIN, as {@link #bind} has left it. */
    public static long readerOf(RequestHeader request) {
        return ByteBuffer.wrap(request.frame)
                .order(ByteOrder.LITTLE_ENDIAN)
                .getLong(offsetOf(request, RetainOp.READER_FIELD_NUMBER));
    }

    /** Keeps the first 8 bytes, which identify the stream's client, and folds the others into the last 4. */
    private static void tagClient(byte[] bytes, int offset, int tag) {
        ByteBuffer id = ByteBuffer.wrap(bytes);
        int low = offset + Long.BYTES;
        int folded = (int) ((id.getLong(low) * SPREAD) >>> Integer.SIZE);
        id.putInt(low, tag).putInt(low + Integer.BYTES, folded);
    }

    /** Whether the user with this tag has opened the session of this client; false for an unknown session. */
    public static boolean owns(int tag, @Nullable ClientId owner) {
        return owner != null && TableUsage.userOf(owner) == tag;
    }

    /** Whether a user may renew, revoke, list or attach keys to a lease. */
    public static boolean mayUse(Rights rights, ByteString lease) {
        return rights.meets(Requirement.ADMIN) || tagOf(lease) == AccessChanges.tag(rights.user());
    }

    /** The tag of the user to whom a lease was granted. */
    public static int tagOf(ByteString lease) {
        return TableUsage.userOf(lease);
    }

    /** Where the content of a field begins. A repeated field is refused: it would escape the user's share. */
    private static int offsetOf(RequestHeader request, int field) {
        CodedInputStream in = CodedInputStream.newInstance(request.frame, request.bodyOffset, request.bodyLength);
        try {
            int tag = in.readTag();
            while (WireFormat.getTagFieldNumber(tag) != field) {
                if (tag == 0) {
                    throw new IOException("it lacks field " + field);
                }
                in.skipField(tag);
                tag = in.readTag();
            }
            int length = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED
                    ? in.readRawVarint32()
                    : Long.BYTES;
            int offset = request.bodyOffset + in.getTotalBytesRead();
            in.skipRawBytes(length);
            for (tag = in.readTag(); tag != 0; tag = in.readTag()) {
                if (WireFormat.getTagFieldNumber(tag) == field) {
                    throw new IOException("it repeats field " + field);
                }
                in.skipField(tag);
            }
            return offset;
        } catch (IOException e) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "The operation cannot be bound to its user", e);
        }
    }
}
