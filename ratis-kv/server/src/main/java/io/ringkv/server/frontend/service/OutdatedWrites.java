package io.ringkv.server.frontend.service;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.shard.txn.RangeDeletion;
import org.jspecify.annotations.Nullable;

/**
 * Refuses the writes of clients before release 0.7 that a shard could apply, but not safely. All clients send the same
 * protocol version, so only the form of a write tells them apart.
 */
final class OutdatedWrites {
    private OutdatedWrites() {}

    /** Returns null if the write may go ahead. */
    static @Nullable Refusal check(@Nullable MessageBody body) {
        if (body == null) {
            return null;
        } else if (body.message() instanceof KeyspaceAdminOp admin && skipsEndOfFormer(admin.getCreate())) {
            return refusal("The client reuses the keyspace name " + admin.getName()
                    + " without ending the access of its former owner");
        } else if (body.deletion() == null && deletesRange(body)) {
            return refusal("The client deletes a range without the id that an undo and the audit log need");
        }
        return null;
    }

    /** The certificates of the former keyspace would open the new one. */
    private static boolean skipsEndOfFormer(KeyspaceAdminOp.Create create) {
        return create.getFormerId() != 0 && !create.getHasEndedFormer();
    }

    private static boolean deletesRange(MessageBody body) {
        return body.message() instanceof DeleteRangeOp
                || body.spans().stream().anyMatch(scan -> RangeDeletion.deletedKeys(scan, body.writes()) > 0);
    }

    private static Refusal refusal(String cause) {
        return Refusal.of(ErrorCode.OPERATION_UNSUPPORTED, cause + ". Upgrade the client, and try again");
    }
}
