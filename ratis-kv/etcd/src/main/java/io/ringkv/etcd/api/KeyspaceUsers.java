package io.ringkv.etcd.api;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.AuthRoleGrantPermissionRequest;
import com.ibm.etcd.api.Permission;
import io.grpc.Status;
import io.ringkv.auth.rules.KeyspaceNames;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.keyspace.Permissions;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.PrefixGrant;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.User;
import io.ringkv.rpc.support.KeyspaceRules;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The users and roles of one keyspace as etcd's API shows them. It turns a request into a change of the access rules,
 * or refuses it as etcd would. Pure.
 *
 * <p>Invariant: every name and right that it shows or changes is one of its keyspace, except for the caller's own in a
 * snapshot.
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
                : grants.stream().map(Permissions::of).toList();
    }

    /**
     * The rules of an etcd that is restored from a snapshot. If only the cluster's authentication guards the keyspace,
     * it may have no root. That etcd is then managed by the caller, or with a certificate for root.
     */
    AccessRules.Builder forSnapshot(String caller) {
        AccessRules own = KeyspaceRules.of(rules, keyspace);
        AccessRules.Builder snapshot = own.toBuilder();
        if (own.getEnabled() && !KeyspaceRules.hasRoot(own)) {
            Set<String> names = new HashSet<>(users());
            Stream<User> ofCluster = rules.getUsersList().stream()
                    .filter(user -> user.getName().equals(caller)
                            && KeyspaceNames.keyspaceOf(caller).isEmpty());
            for (User user : Stream.concat(
                            ofCluster,
                            Stream.of(User.newBuilder()
                                    .setName(ROOT)
                                    .setCertificate(true)
                                    .build()))
                    .toList()) {
                if (names.add(user.getName())) {
                    snapshot.addUsers(user.toBuilder().clearRoles().addRoles(ROOT));
                }
            }
        }
        return snapshot;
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

    /** As in etcd, a user that was added without a password never gets one. etcd reports success for that. */
    AccessChange.Builder changePassword(String name, PasswordHash password) {
        User user = user(name);
        if (!user.hasPassword()) {
            throw EtcdError.other(
                    Status.FAILED_PRECONDITION,
                    "the user was added with no_password; add it again, or use ringkv user passwd");
        }
        return change(user).setSetPassword(password);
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
        EtcdError.NO_PERMISSION.throwIf(!request.hasPerm());
        EtcdError.INVALID_AUTH_MANAGEMENT.throwIf(!Permissions.isValid(permission));
        return AccessChange.newBuilder()
                .setName(role(request.getName()).getName())
                .setSetGrant(Permissions.grantOf(permission).setKeyspace(keyspace));
    }

    AccessChange.Builder revokePermission(String role, ByteString key, ByteString end) {
        EtcdError.PERMISSION_NOT_GRANTED.throwIf(role(role).getGrantsList().stream()
                .map(Permissions::of)
                .noneMatch(
                        each -> each.getKey().equals(key) && each.getRangeEnd().equals(end)));
        return change(role).setSetGrant(Permissions.keysOf(key, end).setKeyspace(keyspace));
    }

    private boolean isProtected() {
        return KeyspaceRules.isProtected(rules, keyspace);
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
