package io.ringkv.server.frontend.codec;

import static io.ringkv.shard.keyspace.KeyspaceChecks.checkLease;
import static io.ringkv.shard.keyspace.KeyspaceChecks.isWithin;
import static io.ringkv.shard.keyspace.KeyspaceChecks.require;

import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.Lineages;
import io.ringkv.shard.keyspace.KeyspaceChecks;

/** Validates the operations of keyspace.proto, so that only records that the store can hold reach the log. */
final class KeyspaceBodies {
    private static final long REVISION_MAX = 1L << 62;

    private KeyspaceBodies() {}

    /** Returns whether the write may increase the amount of stored data. */
    static boolean check(KeyspaceWriteOp write, boolean renews) {
        require(write.hasRenew() == renews, "type");
        if (write.hasGrant()) {
            checkLease(write.getGrant().getLease(), write.getGrant().getTtlSeconds());
        }
        boolean puts = KeyspaceChecks.check(write.getTxn(), KeyspaceMessages.MAX_REQUEST_BYTES);
        return puts || write.hasGrant() || write.hasUpload();
    }

    static void check(KeyspaceAdminOp admin) {
        KeyspaceMessages.checkName(admin.getName());
        KeyspaceLimits limits = admin.hasCreate()
                ? admin.getCreate().getLimits()
                : admin.hasMirror() ? admin.getMirror().getCopy().getLimits() : admin.getSetLimits();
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
        KeyspaceChecks.check(admin.getMirror(), KeyspaceMessages.MAX_REQUEST_BYTES);
        KeyspaceAdminOp.Create create = admin.getCreate();
        require(
                !create.hasMirror()
                        || (create.getLoadRevision() != 0
                                && create.getMirror().getSerializedSize() <= KeyspaceChecks.MIRROR_BYTES_MAX),
                "mirror");
        require(create.getOriginsCount() <= Lineages.ORIGINS_MAX, "origin");
        require(!admin.hasFence() || KeyspaceMirrors.tagOf(admin.getFence().getMember()) != 0, "fence");
        require(isWithin(create.getMirror().getRestoreRevision(), 0, REVISION_MAX), "revision");
        require(isWithin(admin.getMirror().getPromote().getLeastRevision(), 0, REVISION_MAX), "revision");
        require(isWithin(admin.getLeastRevision(), 0, admin.hasDisarm() ? REVISION_MAX : 0), "revision");
        KeyspaceChecks.check(admin.getLoad(), KeyspaceMessages.MAX_REQUEST_BYTES);
        admin.getLoad().getDeletedKeysList().forEach(key -> LimitChecks.checkKeyLength(key.size()));
    }
}
