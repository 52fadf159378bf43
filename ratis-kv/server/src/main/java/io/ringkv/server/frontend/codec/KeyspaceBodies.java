package io.ringkv.server.frontend.codec;

import static io.ringkv.server.shard.keyspace.KeyspaceChecks.checkLease;
import static io.ringkv.server.shard.keyspace.KeyspaceChecks.isWithin;
import static io.ringkv.server.shard.keyspace.KeyspaceChecks.require;

import com.google.protobuf.Message;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.server.shard.keyspace.KeyspaceChecks;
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
        boolean puts = KeyspaceChecks.check(write.getTxn(), KeyspaceMessages.MAX_REQUEST_BYTES);
        return toKeyspace(write, write.getName(), puts || write.hasGrant() || write.hasUpload());
    }

    static MessageBody admin(KeyspaceAdminOp admin) {
        KeyspaceMessages.checkName(admin.getName());
        KeyspaceLimits limits = admin.hasCreate() ? admin.getCreate().getLimits() : admin.getSetLimits();
        require(admin.getId() != 0, "id");
        require(limits.getQuotaBytes() >= 0 && limits.getHistoryBytes() >= 0, "limit");
        require(isWithin(admin.getCreate().getLoadRevision(), 0, REVISION_MAX), "revision");
        require(isWithin(admin.getOpenMillis(), 0, Limits.MAX_TTL_MILLIS), "shard time");
        KeyspaceLimits effective = KeyspaceMessages.withDefaults(limits);
        require(
                isWithin(
                        effective.getTxnOperations(),
                        KeyspaceMessages.SMALLEST_TXN_OPERATIONS,
                        KeyspaceMessages.LARGEST_TXN_OPERATIONS),
                "limit of operations");
        require(
                isWithin(
                        effective.getRequestBytes(),
                        KeyspaceMessages.SMALLEST_REQUEST_BYTES,
                        KeyspaceMessages.LARGEST_REQUEST_BYTES),
                "limit of the request size");
        require(limits.getRequestsPerSecond() >= 0, "request rate");
        KeyspaceChecks.check(admin.getLoad(), KeyspaceMessages.MAX_REQUEST_BYTES);
        admin.getLoad().getDeletedKeysList().forEach(key -> LimitChecks.checkKeyLength(key.size()));
        return toKeyspace(admin, admin.getName(), admin.hasLoad());
    }

    private static MessageBody toKeyspace(Message operation, String name, boolean grows) {
        return MessageBody.toToken(operation, List.of(KeyspaceMessages.tokenOf(name)), grows);
    }

    /** Whether a replica below {@link FeatureLevel#KEYSPACE_TENANTS} would apply the operation differently. */
    static boolean needsTenants(Message operation) {
        return operation instanceof KeyspaceAdminOp admin
                ? admin.getLoad().hasUpload()
                        || admin.hasPin()
                        || admin.hasRaise()
                        || admin.hasDisarm()
                        || KeyspaceMessages.limitsRequests(admin.getSetLimits())
                        || KeyspaceMessages.limitsRequests(admin.getCreate().getLimits())
                : operation instanceof KeyspaceWriteOp write && write.hasUpload();
    }
}
