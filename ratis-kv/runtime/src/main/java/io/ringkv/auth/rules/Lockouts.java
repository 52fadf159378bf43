package io.ringkv.auth.rules;

import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.User;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Finds out whether rules leave the cluster or a protected keyspace without anybody who can administer it. Pure. */
public final class Lockouts {
    private Lockouts() {}

    /** Whether one of these users is an admin who can sign in, without which authentication cannot be enabled. */
    public static boolean hasAdmin(Stream<User> users) {
        return users.filter(user -> user.getRolesList().contains(Rights.ADMIN_ROLE))
                .anyMatch(user -> user.hasPassword() || user.getCertificate() || user.getTokensCount() > 0);
    }

    /**
     * The sentence with which a change to these rules is refused; empty if they lock nobody out.
     *
     * @param users by name
     */
    static Optional<String> find(AccessRules rules, Set<String> protectedKeyspaces, Map<String, User> users) {
        if (rules.getEnabled() && !hasAdmin(rules.getUsersList().stream())) {
            return Optional.of(
                    "Authentication would be enabled without an admin who can sign in; first run ringkv user add NAME --role admin");
        }
        for (String keyspace : protectedKeyspaces) {
            String root = KeyspaceNames.rootOf(keyspace);
            if (!users.getOrDefault(root, User.getDefaultInstance())
                    .getRolesList()
                    .contains(root)) {
                return Optional.of("The keyspace " + keyspace
                        + " would check rights without its user root in the role root; first run etcdctl auth disable");
            }
        }
        return Optional.empty();
    }
}
