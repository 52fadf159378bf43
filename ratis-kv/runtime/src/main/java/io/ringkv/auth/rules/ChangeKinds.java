package io.ringkv.auth.rules;

import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.PrefixGrant;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.User;
import java.util.List;
import java.util.stream.Stream;

/** Tells which feature level a change of the access rules needs, and who may make it. Pure. */
public final class ChangeKinds {
    private ChangeKinds() {}

    /**
     * Whether a change needs feature level 3. An older process would apply a right in a keyspace to the native keys.
     */
    public static boolean namesKeyspace(AccessChange change) {
        AccessRules installed = change.getInstall();
        return change.hasSetKeyspace()
                || Stream.concat(Stream.of(change.getAddUser()), installed.getUsersList().stream())
                        .anyMatch(user -> !user.getKeyspace().isEmpty())
                || grantsOf(change).anyMatch(grant -> !grant.getKeyspace().isEmpty());
    }

    /** Whether a change needs feature level 4. An older process would refuse it, or take a range for a prefix. */
    public static boolean concernsTenants(AccessChange change) {
        AccessRules installed = change.getInstall();
        List<User> users = Stream.concat(Stream.of(change.getAddUser()), installed.getUsersList().stream())
                .toList();
        return change.hasSetGrant()
                || change.hasSetProtected()
                || change.hasDeleteKeyspace()
                || installed.getProtectedKeyspacesCount() > 0
                || Stream.of(
                                Stream.of(change.getName(), change.getGrantRole(), change.getRevokeRole()),
                                users.stream().map(User::getName),
                                users.stream().flatMap(user -> user.getRolesList().stream()),
                                installed.getRolesList().stream().map(Role::getName))
                        .flatMap(names -> names)
                        .anyMatch(KeyspaceNames::isName)
                || grantsOf(change).anyMatch(PrefixGrant::hasRangeEnd);
    }

    /** Whether a change needs feature level 5. An older process could neither apply it nor check its passwords. */
    public static boolean needsPortableUsers(AccessChange change) {
        return change.hasInstallKeyspace()
                || change.getSetPassword().getBcrypt()
                || change.getAddUser().getPassword().getBcrypt()
                || change.getInstall().getUsersList().stream()
                        .anyMatch(user -> user.getPassword().getBcrypt());
    }

    /** Whether a change needs feature level 7. An older process would drop the records of deleted keyspaces. */
    public static boolean concernsDeletedKeyspaces(AccessChange change) {
        return change.hasEndKeyspace()
                || change.hasContinueKeyspace()
                || change.hasAcceptCertificates()
                || change.getInstall().getDeletedKeyspacesCount() > 0
                || change.getInstallPart().getDeletedKeyspacesCount() > 0;
    }

    /** Whether a change needs feature level 7. An older process would apply it whatever its ticket. */
    public static boolean usesTicket(AccessChange change) {
        return change.hasSetTicket() || change.getTicket() != 0;
    }

    /** The keyspace whose root may make this change with etcdctl; empty if only an admin can. */
    public static String tenantOf(AccessChange change) {
        String keyspace = change.hasSetProtected() ? change.getName() : KeyspaceNames.keyspaceOf(change.getName());
        return KeyspaceMessages.isName(keyspace) ? keyspace : "";
    }

    private static Stream<PrefixGrant> grantsOf(AccessChange change) {
        return Stream.concat(
                Stream.of(change.getGrantPrefix(), change.getRevokePrefix()),
                change.getInstall().getRolesList().stream().flatMap(role -> role.getGrantsList().stream()));
    }
}
