package io.ringkv.etcd.api;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.AuthRoleGrantPermissionRequest;
import com.ibm.etcd.api.Permission;
import io.grpc.Status;
import io.ringkv.auth.rules.AccessChanges;
import io.ringkv.auth.rules.KeyRanges;
import io.ringkv.auth.rules.KeyspaceNames;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.PrefixGrant;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.User;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The users and roles of one keyspace as etcd's API shows them. It turns a request into a change of the access rules, or refuses it
 * as etcd would. Pure.
 *
 * <p>Invariant: every name and right that it shows or changes is one of its keyspace.
 */
record KeyspaceUsers(String keyspace, AccessRules rules) {
    private static final String ROOT = KeyspaceNames.ROOT;

    List<String> users() {
        return own(rules.getUsersList().stream().map(User::getName));
    }

    List<String> roles() {
        return own(rules.getRolesList().stream().map(Role::getName));
    }

    List<String> rolesOf(String user) {
        return own(user(user).getRolesList().stream());
    }

    List<Permission> permissionsOf(String role) {
        List<PrefixGrant> grants = role(role).getGrantsList();
        return role.equals(ROOT)
                ? List.of(Permission.newBuilder()
                        .setPermType(Permission.Type.READWRITE)
                        .setRangeEnd(KeyspaceMessages.ZERO)
                        .build())
                : grants.stream().map(KeyspaceUsers::permissionOf).toList();
    }

    AccessChange.Builder enable() {
        EtcdError.NO_ROOT_USER.throwIf(!users().contains(ROOT));
        EtcdError.NO_ROOT_ROLE.throwIf(!rolesOf(ROOT).contains(ROOT));
        return AccessChange.newBuilder().setName(keyspace).setSetProtected(true);
    }

    /** While the whole cluster checks rights, only the keyspace's own switch can be turned off. */
    AccessChange.Builder disable() {
        if (rules.getEnabled() && !isProtected()) {
            throw EtcdError.other(
                    Status.FAILED_PRECONDITION,
                    "authentication is enabled for the whole cluster; only ringkv auth disable changes that");
        }
        return AccessChange.newBuilder().setName(keyspace).setSetProtected(false);
    }

    /** As in etcd, every user may sign in by certificate. */
    AccessChange.Builder addUser(String name, @Nullable PasswordHash password) {
        EtcdError.NO_USER.throwIf(name.isEmpty());
        EtcdError.USER_EXISTS.throwIf(users().contains(name));
        User.Builder user = User.newBuilder().setCertificate(true);
        return change(name).setAddUser(password == null ? user : user.setPassword(password));
    }

    AccessChange.Builder deleteUser(String name) {
        keepRoot(name.equals(ROOT));
        return change(user(name)).setDeleteUser(true);
    }

    /** As in etcd, a user that was added without a password never gets one. */
    AccessChange.Builder changePassword(String name, PasswordHash password) {
        User user = user(name);
        return user.hasPassword()
                ? change(user).setSetPassword(password)
                : change(user).setDeletePassword(true);
    }

    AccessChange.Builder grantRole(String user, String role) {
        AccessChange.Builder change = change(user(user));
        EtcdError.ROLE_NOT_FOUND.throwIf(!role.equals(ROOT) && !roles().contains(role));
        return change.setGrantRole(KeyspaceNames.of(keyspace, role));
    }

    AccessChange.Builder revokeRole(String user, String role) {
        keepRoot(user.equals(ROOT) && role.equals(ROOT));
        EtcdError.ROLE_NOT_GRANTED.throwIf(!rolesOf(user).contains(role));
        return change(user).setRevokeRole(KeyspaceNames.of(keyspace, role));
    }

    AccessChange.Builder addRole(String name) {
        EtcdError.NO_ROLE.throwIf(name.isEmpty());
        EtcdError.ROLE_EXISTS.throwIf(roles().contains(name));
        return change(name).setAddRole(true);
    }

    AccessChange.Builder deleteRole(String name) {
        keepRoot(name.equals(ROOT));
        return AccessChange.newBuilder().setName(role(name).getName()).setDeleteRole(true);
    }

    AccessChange.Builder grantPermission(AuthRoleGrantPermissionRequest request) {
        Permission permission = request.getPerm();
        ByteString key = permission.getKey();
        Permission.Type type = permission.getPermType();
        EtcdError.NO_PERMISSION.throwIf(!request.hasPerm());
        EtcdError.INVALID_AUTH_MANAGEMENT.throwIf(key.isEmpty()
                || type == Permission.Type.UNRECOGNIZED
                || !KeyspaceMessages.contains(KeyspaceMessages.span(key, permission.getRangeEnd()), key));
        return AccessChange.newBuilder()
                .setName(role(request.getName()).getName())
                .setSetGrant(keysOf(key, permission.getRangeEnd())
                        .setRead(type != Permission.Type.WRITE)
                        .setWrite(type != Permission.Type.READ));
    }

    AccessChange.Builder revokePermission(String role, ByteString key, ByteString end) {
        EtcdError.PERMISSION_NOT_GRANTED.throwIf(role(role).getGrantsList().stream()
                .map(KeyspaceUsers::permissionOf)
                .noneMatch(
                        each -> each.getKey().equals(key) && each.getRangeEnd().equals(end)));
        return change(role).setSetGrant(keysOf(key, end));
    }

    /** A range that is a prefix is stored as one, so that it is the same grant as that of {@code ringkv role grant}. */
    private PrefixGrant.Builder keysOf(ByteString key, ByteString end) {
        PrefixGrant.Builder grant = PrefixGrant.newBuilder().setKeyspace(keyspace);
        if (key.equals(KeyspaceMessages.ZERO) && end.equals(KeyspaceMessages.ZERO)) {
            return grant;
        }
        return end.equals(endOfPrefix(key))
                ? grant.setPrefix(key)
                : grant.setPrefix(key).setRangeEnd(end);
    }

    private static Permission permissionOf(PrefixGrant grant) {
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

    private boolean isProtected() {
        return AccessChanges.protectedIn(rules).contains(keyspace);
    }

    private void keepRoot(boolean removesRoot) {
        EtcdError.INVALID_AUTH_MANAGEMENT.throwIf(removesRoot && isProtected());
    }

    private List<String> own(Stream<String> names) {
        return names.filter(name -> KeyspaceNames.keyspaceOf(name).equals(keyspace))
                .map(KeyspaceNames::localPart)
                .toList();
    }

    private User user(String name) {
        String whole = KeyspaceNames.of(keyspace, name);
        return rules.getUsersList().stream()
                .filter(user -> user.getName().equals(whole))
                .findFirst()
                .orElseThrow(EtcdError.USER_NOT_FOUND::exception);
    }

    private Role role(String name) {
        String whole = KeyspaceNames.of(keyspace, name);
        return rules.getRolesList().stream()
                .filter(role -> role.getName().equals(whole))
                .findFirst()
                .orElseThrow(EtcdError.ROLE_NOT_FOUND::exception);
    }

    private AccessChange.Builder change(String name) {
        return AccessChange.newBuilder().setName(KeyspaceNames.of(keyspace, name));
    }

    private static AccessChange.Builder change(User user) {
        return AccessChange.newBuilder().setName(user.getName());
    }
}
