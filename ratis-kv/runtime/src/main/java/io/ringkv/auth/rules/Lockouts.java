package io.ringkv.auth.rules;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.User;
import java.util.Map;
import java.util.Set;

/** Keeps a change from leaving the cluster or a protected keyspace without anybody who can administer it. Pure. */
final class Lockouts {
    private Lockouts() {}

    /**
     * @param users those of the rules, by name
     * @throws AccessChanges.Refused if these rules would do that
     */
    static void refuse(AccessRules after, Set<String> protectedKeyspaces, Map<String, User> users) {
        if (after.getEnabled() && !AccessChanges.hasAdmin(after)) {
            throw new AccessChanges.Refused(
                    ErrorCode.SAFETY_REFUSED,
                    "Authentication would be enabled without an admin who can sign in; first run ringkv user add NAME --role admin");
        }
        for (String keyspace : protectedKeyspaces) {
            String root = KeyspaceNames.rootOf(keyspace);
            if (!users.getOrDefault(root, User.getDefaultInstance())
                    .getRolesList()
                    .contains(root)) {
                throw new AccessChanges.Refused(
                        ErrorCode.SAFETY_REFUSED,
                        "The keyspace " + keyspace
                                + " would check rights without its user root in the role root; first run etcdctl auth disable");
            }
        }
    }
}
