package io.ringkv.etcd.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.ibm.etcd.api.Permission;
import com.ibm.etcd.api.Role;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.keyspace.Permissions;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.PrefixGrant;
import io.ringkv.rpc.User;
import io.ringkv.rpc.etcd.AddedUser;
import io.ringkv.rpc.etcd.StoredUser;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.Passwords;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Translates between the rules {@linkplain io.ringkv.rpc.support.KeyspaceRules#of of a keyspace} and etcd's buckets for
 * them.
 */
final class AuthBuckets {
    private static final String SWITCH = "auth";
    private static final String USERS = "authUsers";
    private static final String ROLES = "authRoles";
    private static final String ENABLED = "authEnabled";

    private AuthBuckets() {}

    static Map<String, BoltWriter.Bucket> of(AccessRules rules) {
        Map<String, byte[]> users = new HashMap<>();
        rules.getUsersList()
                .forEach(user -> users.put(user.getName(), recordOf(user).toByteArray()));
        Map<String, byte[]> roles = new HashMap<>();
        rules.getRolesList()
                .forEach(role -> roles.put(
                        role.getName(),
                        Role.newBuilder()
                                .setName(role.getNameBytes())
                                .addAllKeyPermission(role.getGrantsList().stream()
                                        .map(Permissions::of)
                                        .toList())
                                .build()
                                .toByteArray()));
        return Map.of(
                SWITCH,
                bucketOf(rules.getEnabled() ? Map.of(ENABLED, new byte[] {1}) : Map.of()),
                USERS,
                bucketOf(users),
                ROLES,
                bucketOf(roles));
    }

    private static BoltWriter.Bucket bucketOf(Map<String, byte[]> records) {
        SortedMap<ByteString, byte[]> sorted = new TreeMap<>(KeyspaceMessages.KEY_ORDER);
        records.forEach((name, record) -> sorted.put(ByteString.copyFromUtf8(name), record));
        return visitor -> {
            for (var record : sorted.entrySet()) {
                visitor.visit(record.getKey().toByteArray(), record.getValue());
            }
        };
    }

    private static StoredUser recordOf(User user) {
        StoredUser.Builder record = StoredUser.newBuilder()
                .setName(user.getNameBytes())
                .addAllRoles(user.getRolesList())
                .setOptions(AddedUser.Options.newBuilder().setNoPassword(!user.hasPassword()))
                .setRefusesCertificate(!user.getCertificate());
        PasswordHash password = user.getPassword();
        return (password.getBcrypt()
                        ? record.setPassword(password.getHash())
                        : record.setPbkdf2(password.toByteString()))
                .build();
    }

    /** Whether the file has users or roles. It does not parse them. */
    static boolean hasUsers(BoltReader file) throws IOException {
        boolean[] isFound = {false};
        for (String bucket : List.of(USERS, ROLES)) {
            if (file.hasBucket(bucket)) {
                file.forEach(bucket, (key, value, position) -> isFound[0] = true);
            }
        }
        return isFound[0];
    }

    static AccessRules read(BoltReader file) throws IOException {
        AccessRules.Builder rules = AccessRules.newBuilder();
        Set<String> roles = new HashSet<>(Set.of(KeyspaceRules.ROOT));
        try {
            file.forEach(SWITCH, (key, value, position) -> {
                if (nameOf(key).equals(ENABLED)) {
                    rules.setEnabled(!Arrays.equals(value, new byte[] {0}));
                }
            });
            file.forEach(ROLES, (key, value, position) -> {
                roles.add(nameOf(key));
                rules.addRolesBuilder().setName(nameOf(key)).addAllGrants(grantsOf(Role.parseFrom(value)));
            });
            file.forEach(
                    USERS,
                    (key, value, position) -> rules.addUsers(
                            userOf(StoredUser.parseFrom(value), roles).setName(nameOf(key))));
        } catch (InvalidProtocolBufferException e) {
            BoltReader.require(false, "a user or role cannot be parsed");
        }
        return rules.build();
    }

    private static String nameOf(byte[] key) throws IOException {
        ByteString name = ByteString.copyFrom(key);
        if (!name.isValidUtf8()) {
            throw new BoltReader.InvalidFileException("has a user or role whose name is not UTF-8; rename it in etcd");
        }
        return name.toStringUtf8();
    }

    /** Leaves out the permissions that grant nothing, which older versions of etcd accept. */
    private static List<PrefixGrant> grantsOf(Role role) {
        List<PrefixGrant> grants = new ArrayList<>();
        for (Permission stored : role.getKeyPermissionList()) {
            Permission permission =
                    stored.getKey().isEmpty() && !stored.getRangeEnd().isEmpty()
                            ? stored.toBuilder().setKey(KeyspaceMessages.ZERO).build()
                            : stored;
            if (Permissions.isValid(permission)) {
                grants.add(Permissions.grantOf(permission).build());
            }
        }
        return grants;
    }

    private static User.Builder userOf(StoredUser record, Set<String> roles) throws InvalidProtocolBufferException {
        User.Builder user = User.newBuilder()
                .setCertificate(!record.getRefusesCertificate())
                .addAllRoles(
                        record.getRolesList().stream().filter(roles::contains).toList());
        if (record.getOptions().getNoPassword()) {
            return user;
        }
        if (!record.getPassword().isEmpty()) {
            return user.setPassword(Passwords.ofBcrypt(record.getPassword()));
        }
        return record.getPbkdf2().isEmpty() ? user : user.setPassword(PasswordHash.parseFrom(record.getPbkdf2()));
    }
}
