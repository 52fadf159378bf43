package io.ringkv.etcd.keyspace;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.Permission;
import io.ringkv.auth.rules.KeyRanges;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.PrefixGrant;

/** Translates between etcd's permissions and grants, which here name no keyspace. Pure. */
public final class Permissions {
    private Permissions() {}

    /** Whether the permission has a known type and at least one key. */
    public static boolean isValid(Permission permission) {
        ByteString key = permission.getKey();
        return !key.isEmpty()
                && permission.getPermType() != Permission.Type.UNRECOGNIZED
                && KeyspaceMessages.contains(KeyspaceMessages.span(key, permission.getRangeEnd()), key);
    }

    public static PrefixGrant.Builder grantOf(Permission permission) {
        return keysOf(permission.getKey(), permission.getRangeEnd())
                .setRead(permission.getPermType() != Permission.Type.WRITE)
                .setWrite(permission.getPermType() != Permission.Type.READ);
    }

    /** A range that is a prefix is stored as one, so that it is the same grant as that of {@code ringkv role grant}. */
    public static PrefixGrant.Builder keysOf(ByteString key, ByteString end) {
        PrefixGrant.Builder grant = PrefixGrant.newBuilder();
        if (key.equals(KeyspaceMessages.ZERO) && end.equals(KeyspaceMessages.ZERO)) {
            return grant;
        }
        return end.equals(endOfPrefix(key))
                ? grant.setPrefix(key)
                : grant.setPrefix(key).setRangeEnd(end);
    }

    public static Permission of(PrefixGrant grant) {
        return Permission.newBuilder()
                .setPermType(
                        !grant.getWrite()
                                ? Permission.Type.READ
                                : grant.getRead() ? Permission.Type.READWRITE : Permission.Type.WRITE)
                .setKey(grant.getPrefix().isEmpty() ? KeyspaceMessages.ZERO : grant.getPrefix())
                .setRangeEnd(grant.hasRangeEnd() ? grant.getRangeEnd() : endOfPrefix(grant.getPrefix()))
                .build();
    }

    private static ByteString endOfPrefix(ByteString prefix) {
        byte[] end = KeyRanges.after(prefix.toByteArray());
        return end.length == 0 ? KeyspaceMessages.ZERO : ByteString.copyFrom(end);
    }
}
