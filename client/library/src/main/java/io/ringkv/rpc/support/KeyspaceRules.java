package io.ringkv.rpc.support;

import com.google.protobuf.ByteString;
import io.ringkv.common.text.ListText;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.User;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** What the access rules of a cluster say about its keyspaces. For RingKV's own servers and tools; not API. Pure. */
public final class KeyspaceRules {
    /** The user that a protected keyspace must have, and the role that manages the keyspace. */
    public static final String ROOT = "root";

    /** How to end an {@linkplain #exposed exposure}. */
    public static final String EXPOSURE_ADVICE =
            "To close the other ports, add an admin (ringkv user add NAME --role admin) and run ringkv auth enable.";

    private static final int KEYSPACES_NAMED = 20;

    private KeyspaceRules() {}

    /**
     * Returns the rules of one keyspace as an etcd would have them. Names and grants leave out the keyspace, and {@code enabled} says
     * whether its etcd ports check rights.
     */
    public static AccessRules of(AccessRules cluster, String keyspace) {
        String prefix = keyspace + "/";
        UnaryOperator<String> local = name -> name.substring(prefix.length());
        AccessRules.Builder own =
                AccessRules.newBuilder().setEnabled(cluster.getEnabled() || isProtected(cluster, keyspace));
        for (User user : cluster.getUsersList()) {
            if (user.getName().startsWith(prefix)) {
                own.addUsers(user.toBuilder()
                        .setName(local.apply(user.getName()))
                        .clearKeyspace()
                        .clearRoles()
                        .addAllRoles(user.getRolesList().stream().map(local).toList()));
            }
        }
        for (Role role : cluster.getRolesList()) {
            if (role.getName().startsWith(prefix)) {
                Role.Builder copy = own.addRolesBuilder().setName(local.apply(role.getName()));
                role.getGrantsList()
                        .forEach(grant -> copy.addGrants(grant.toBuilder().clearKeyspace()));
            }
        }
        return own.build();
    }

    /** Whether {@code etcdctl auth enable} is in force in the keyspace. */
    public static boolean isProtected(AccessRules cluster, String keyspace) {
        return cluster.getProtectedKeyspacesList().contains(ByteString.copyFromUtf8(keyspace));
    }

    /** Whether the rules {@linkplain #of of a keyspace} have the user that its protection needs. */
    public static boolean hasRoot(AccessRules own) {
        return own.getUsersList().stream()
                .anyMatch(user ->
                        user.getName().equals(ROOT) && user.getRolesList().contains(ROOT));
    }

    /** The protected keyspaces that need no user on the other ports. */
    public static List<ByteString> exposed(AccessRules cluster) {
        return cluster.getEnabled() ? List.of() : cluster.getProtectedKeyspacesList();
    }

    /** Names the exposed keyspaces, in a sentence without its full stop. */
    public static String describeExposure(List<ByteString> exposed) {
        return "Authentication guards only the etcd ports of " + (exposed.size() == 1 ? "keyspace " : "keyspaces ")
                + ListText.firstOf(
                        exposed.stream().map(ByteString::toStringUtf8).toList(), KEYSPACES_NAMED)
                + "; the other ports are open to everybody";
    }

    /** Names the exposed keyspaces and the remedy, if there are any. */
    public static Optional<String> warning(List<ByteString> exposed) {
        return exposed.isEmpty() ? Optional.empty() : Optional.of(describeExposure(exposed) + ". " + EXPOSURE_ADVICE);
    }
}
