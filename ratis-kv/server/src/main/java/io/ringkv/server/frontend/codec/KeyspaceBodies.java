package io.ringkv.server.frontend.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
import java.util.List;

/** Validates the operations of keyspace.proto, so that only records that the store can hold reach the log. */
final class KeyspaceBodies {
    private static final long REVISION_MAX = 1L << 62;

    private KeyspaceBodies() {}

    static MessageBody read(KeyspaceReadOp read) {
        return read.hasList() ? MessageBody.toShard(read) : toKeyspace(read, read.getName(), false);
    }

    static MessageBody write(KeyspaceWriteOp write, boolean renews) {
        require(write.hasRenew() == renews, "type");
        if (write.hasGrant()) {
            checkLease(write.getGrant().getLease(), write.getGrant().getTtlSeconds());
        }
        boolean grows = write.hasGrant();
        for (KeyspaceTxn.Step step : KeyspaceMessages.allSteps(write.getTxn())) {
            if (step.hasPut()) {
                checkRecord(step.getPut().getKey(), step.getPut().getValue());
                grows = true;
            }
        }
        return toKeyspace(write, write.getName(), grows);
    }

    static MessageBody admin(KeyspaceAdminOp admin) {
        KeyspaceMessages.checkName(admin.getName());
        KeyspaceLimits limits = admin.hasCreate() ? admin.getCreate().getLimits() : admin.getSetLimits();
        require(admin.getId() != 0, "id");
        require(limits.getQuotaBytes() >= 0 && limits.getHistoryBytes() >= 0, "limit");
        require(isWithin(admin.getCreate().getLoadRevision(), 0, REVISION_MAX), "revision");
        require(isWithin(admin.getOpenMillis(), 0, Limits.MAX_TTL_MILLIS), "shard time");
        for (Entry entry : admin.getLoad().getEntriesList()) {
            require(entry.getLease().isEmpty() || entry.getLease().size() == Long.BYTES, "lease id");
            if (entry.getKey().isEmpty()) {
                checkLease(KeyspaceMessages.leaseId(entry.getLease()), entry.getVersion());
                require(isWithin(entry.getExpiresAt(), 0, Limits.MAX_TTL_MILLIS), "remaining time");
            } else {
                checkRecord(entry.getKey(), entry.getValue());
                require(
                        isWithin(entry.getCreateRevision(), 1, entry.getModRevision()) && entry.getVersion() > 0,
                        "revision or version");
            }
        }
        return toKeyspace(admin, admin.getName(), admin.hasLoad());
    }

    private static MessageBody toKeyspace(Message operation, String name, boolean grows) {
        return MessageBody.toToken(operation, List.of(KeyspaceMessages.tokenOf(name)), grows);
    }

    private static void checkRecord(ByteString key, ByteString value) {
        LimitChecks.checkKeyLength(key.size());
        if (value.size() > KeyspaceMessages.MAX_REQUEST_BYTES) {
            throw new RingKvException(
                    ErrorCode.VALUE_TOO_LARGE,
                    "The value has " + value.size() + " bytes; the limit in a keyspace is "
                            + KeyspaceMessages.MAX_REQUEST_BYTES);
        }
    }

    private static void checkLease(long id, long ttlSeconds) {
        require(id != 0 && isWithin(ttlSeconds, 1, KeyspaceMessages.MAX_LEASE_SECONDS), "lease id or TTL");
    }

    private static boolean isWithin(long value, long lowest, long highest) {
        return lowest <= value && value <= highest;
    }

    private static void require(boolean isValid, String field) {
        if (!isValid) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "The operation on a keyspace has an invalid " + field);
        }
    }
}
