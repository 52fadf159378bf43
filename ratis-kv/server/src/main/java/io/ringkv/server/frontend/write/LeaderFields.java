package io.ringkv.server.frontend.write;

import com.google.protobuf.Message;
import io.ringkv.auth.Caller;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.OnBehalfOf;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.TxnOp;
import io.ringkv.server.frontend.Exchange;
import io.ringkv.server.frontend.access.Ownership;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.disk.DiskWatch;
import org.jspecify.annotations.Nullable;

/**
 * Fills in the fields of a write that the leader cannot take from the client: who has sent it, and how much room the
 * disk has for history.
 */
public final class LeaderFields {
    private LeaderFields() {}

    /** The body to log instead of the client's; null if that is complete. */
    public static @Nullable Message complete(
            Exchange exchange, Opcode type, @Nullable MessageBody body, ShardMeta meta, DiskWatch disk) {
        if (body == null) {
            return null;
        }
        Message message = body.message();
        if (message instanceof KeyspaceAdminOp admin && admin.getCreate().getHasEndedFormer()) {
            // That field is only for the leader.
            return admin.toBuilder()
                    .setCreate(admin.getCreate().toBuilder().clearHasEndedFormer())
                    .build();
        }
        BulkDelete deletion = body.deletion();
        Caller caller = exchange.sink().caller();
        OnBehalfOf onBehalfOf = exchange.request().onBehalfOf;
        if (message instanceof RetainOp retain && body.pinsForReader()) {
            // Ownership has changed the id of the reader in the frame, after it was parsed.
            String user = caller == null ? "" : caller.userOf(onBehalfOf);
            return RetainOp.newBuilder(retain)
                    .setReader(Ownership.readerOf(exchange.request()))
                    .setUser(user.isEmpty() && caller != null ? caller.origin(onBehalfOf) : user)
                    .build();
        }
        if (deletion == null || deletion.getRangesCount() == 0) {
            return null;
        }
        if (type == Opcode.IDEMPOTENT) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "A bulk deletion cannot have an idempotency key");
        }
        BulkDelete vouched = deletion.toBuilder()
                .setUser(caller == null ? "" : caller.userOf(onBehalfOf))
                .setRoomBytes(disk.historyRoomBytes())
                .build();
        if (message instanceof DeleteRangeOp delete) {
            return delete.toBuilder().setDeletion(vouched).build();
        }
        return message instanceof PrepareOp prepare
                ? prepare.toBuilder().setDeletion(vouched).build()
                : ((TxnOp) message).toBuilder().setDeletion(vouched).build();
    }
}
