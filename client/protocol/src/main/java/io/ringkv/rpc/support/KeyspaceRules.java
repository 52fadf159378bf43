package io.ringkv.rpc.support;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.ringkv.common.text.ListText;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ChangeTicket;
import io.ringkv.rpc.ConfirmedKeyspace;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.User;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** What the access rules of a cluster say about its keyspaces. For RingKV's own servers and tools; not API. Pure. */
public final class KeyspaceRules {
    /** The user that a protected keyspace must have, and the role that manages the keyspace. */
    public static final String ROOT = "root";

    /** The built-in role that has every right. */
    public static final String ADMIN = "admin";

    /** How to end an exposure, in which a protected keyspace needs no user on the other ports. */
    public static final String EXPOSURE_ADVICE =
            "To close the other ports, add an admin (ringkv user add NAME --role admin) and run ringkv auth enable.";

    /** Larger rules are stored, sent and compared in parts. */
    public static final int WHOLE_BYTES_MAX = 2 << 20;

    private static final int PIECE_BYTES = 200 << 10;
    private static final int KEYSPACES_NAMED = 20;

    private KeyspaceRules() {}

    /**
     * Returns the rules of one keyspace as an etcd would have them. Names and grants leave out the keyspace, and
     * {@code enabled} says whether its etcd ports check rights.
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

    /**
     * Names each difference between the rules of a restored keyspace and those that its source had, in one sentence.
     *
     * @param saved the rules of the cluster in the backup
     * @param present those of the cluster with the restored keyspace
     */
    public static List<String> missing(AccessRules saved, String source, AccessRules present, String target) {
        AccessRules before = of(saved, source);
        AccessRules after = of(present, target);
        List<String> missing = new ArrayList<>();
        if (before.getEnabled() && !after.getEnabled()) {
            missing.add("Keyspace " + target + " was protected, and is now open to everybody.");
        } else if (!before.getEnabled() && isProtected(present, target)) {
            missing.add("Keyspace " + target + " was open to everybody, and is now protected.");
        }
        compare("User " + target + "/", before.getUsersList(), after.getUsersList(), User::getName, missing);
        compare("Role " + target + "/", before.getRolesList(), after.getRolesList(), Role::getName, missing);
        // The cluster's own users and roles know the keyspace only by its former name.
        if (source.equals(target)) {
            compare("The right of role ", rolesInto(saved, source), rolesInto(present, source), Role::getName, missing);
            compare(
                    "The access of user ",
                    usersInto(saved, source),
                    usersInto(present, source),
                    User::getName,
                    missing);
        }
        return missing;
    }

    /**
     * The users of the cluster that are bound to a keyspace or have a role with rights there, with only those facts.
     */
    private static List<User> usersInto(AccessRules cluster, String keyspace) {
        Set<String> granting =
                rolesInto(cluster, keyspace).stream().map(Role::getName).collect(Collectors.toSet());
        return cluster.getUsersList().stream()
                .filter(user -> keyspaceOf(user.getName()).isEmpty())
                .map(user -> User.newBuilder()
                        .setName(user.getName())
                        .setKeyspace(user.getKeyspace().equals(keyspace) ? keyspace : "")
                        .addAllRoles(user.getRolesList().stream()
                                .filter(role -> keyspaceOf(role).equals(keyspace) || granting.contains(role))
                                .sorted()
                                .toList())
                        .build())
                .filter(user -> user.getRolesCount() > 0 || !user.getKeyspace().isEmpty())
                .toList();
    }

    /** The roles of the cluster with rights in a keyspace, with only those rights. */
    public static List<Role> rolesInto(AccessRules cluster, String keyspace) {
        return cluster.getRolesList().stream()
                .filter(role -> !role.getName().startsWith(keyspace + "/"))
                .map(role -> role.toBuilder()
                        .clearGrants()
                        .addAllGrants(role.getGrantsList().stream()
                                .filter(grant -> grant.getKeyspace().equals(keyspace))
                                .toList())
                        .build())
                .filter(role -> role.getGrantsCount() > 0)
                .toList();
    }

    private static <T> void compare(
            String kind, List<T> before, List<T> after, Function<T, String> name, List<String> missing) {
        Map<String, T> unmatched = new TreeMap<>();
        after.forEach(each -> unmatched.put(name.apply(each), each));
        for (T saved : before) {
            T found = unmatched.remove(name.apply(saved));
            if (!saved.equals(found)) {
                missing.add(kind + name.apply(saved) + (found == null ? " is missing." : " differs from the backup."));
            }
        }
        unmatched.keySet().forEach(added -> missing.add(kind + added + " is not in the backup."));
    }

    /** The deleted keyspaces of a name, the latest last. */
    public static List<DeletedKeyspace> deleted(AccessRules cluster, String keyspace) {
        return cluster.getDeletedKeyspacesList().stream()
                .filter(life -> life.getName().equals(keyspace))
                .toList();
    }

    /** The confirmation of a name; without fields if it has none. */
    public static ConfirmedKeyspace confirmed(AccessRules cluster, String keyspace) {
        return cluster.getConfirmedKeyspacesList().stream()
                .filter(confirmed -> confirmed.getName().equals(keyspace))
                .findFirst()
                .orElse(ConfirmedKeyspace.getDefaultInstance());
    }

    /** The id of a keyspace's {@link ChangeTicket}, or 0 if it has none. */
    public static long ticketOf(AccessRules cluster, String keyspace) {
        return cluster.getTicketsList().stream()
                .filter(ticket -> ticket.getKeyspace().equals(keyspace))
                .mapToLong(ChangeTicket::getId)
                .findFirst()
                .orElse(0);
    }

    /** Whether the present keyspace is a copy of this deleted one, whose name has had another owner since. */
    public static boolean hasRemainingCopy(DeletedKeyspace life) {
        return life.getCopyRemains() && life.getAccepted();
    }

    /**
     * Whether these lives leave a certificate of this time to the present keyspace. Up to feature level 7, that admits
     * it.
     *
     * @param lives the deleted keyspaces of its name, the latest last
     */
    public static boolean acceptsCertificate(List<DeletedKeyspace> lives, long issuedMillis) {
        for (DeletedKeyspace life : lives) {
            if (issuedMillis <= life.getWallMillis()) {
                return life.getAccepted();
            } else if (hasRemainingCopy(life)) {
                return false;
            }
        }
        return true;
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

    /** Names the exposed keyspaces, in a sentence without its full stop. */
    public static String describeExposure(List<ByteString> exposed) {
        return "Authentication guards only the etcd ports of " + (exposed.size() == 1 ? "keyspace " : "keyspaces ")
                + ListText.firstOf(Lists.transform(exposed, ByteString::toStringUtf8), KEYSPACES_NAMED)
                + "; the other ports need no user";
    }

    /** Names the exposed keyspaces and the remedy, if there are any. */
    public static Optional<String> warning(List<ByteString> exposed) {
        return exposed.isEmpty() ? Optional.empty() : Optional.of(describeExposure(exposed) + ". " + EXPOSURE_ADVICE);
    }

    /**
     * Divides users, roles, protections, deletions, tickets and confirmations by their keyspace. Those of the cluster
     * have the empty name. The parts have no other field.
     */
    public static SortedMap<String, AccessRules> parts(AccessRules rules) {
        Map<String, AccessRules.Builder> builders = new TreeMap<>();
        Function<String, AccessRules.Builder> part =
                name -> builders.computeIfAbsent(name, first -> AccessRules.newBuilder());
        rules.getUsersList()
                .forEach(user -> part.apply(keyspaceOf(user.getName())).addUsers(user));
        rules.getRolesList()
                .forEach(role -> part.apply(keyspaceOf(role.getName())).addRoles(role));
        rules.getProtectedKeyspacesList()
                .forEach(name -> part.apply(name.toStringUtf8()).addProtectedKeyspaces(name));
        rules.getDeletedKeyspacesList()
                .forEach(life -> part.apply(life.getName()).addDeletedKeyspaces(life));
        rules.getTicketsList()
                .forEach(ticket -> part.apply(ticket.getKeyspace()).addTickets(ticket));
        rules.getConfirmedKeyspacesList()
                .forEach(confirmed -> part.apply(confirmed.getName()).addConfirmedKeyspaces(confirmed));
        SortedMap<String, AccessRules> parts = new TreeMap<>();
        builders.forEach((name, builder) -> parts.put(name, builder.build()));
        return parts;
    }

    /** Returns the rules with these {@link #parts} in place of their own. */
    public static AccessRules withParts(AccessRules rules, Collection<AccessRules> parts) {
        return rules.toBuilder()
                .clearUsers()
                .addAllUsers(sorted(parts, AccessRules::getUsersList, User::getName))
                .clearRoles()
                .addAllRoles(sorted(parts, AccessRules::getRolesList, Role::getName))
                .clearProtectedKeyspaces()
                .addAllProtectedKeyspaces(
                        sorted(parts, AccessRules::getProtectedKeyspacesList, ByteString::toStringUtf8))
                .clearDeletedKeyspaces()
                .addAllDeletedKeyspaces(sorted(parts, AccessRules::getDeletedKeyspacesList, DeletedKeyspace::getName))
                .clearTickets()
                .addAllTickets(sorted(parts, AccessRules::getTicketsList, ChangeTicket::getKeyspace))
                .clearConfirmedKeyspaces()
                .addAllConfirmedKeyspaces(
                        sorted(parts, AccessRules::getConfirmedKeyspacesList, ConfirmedKeyspace::getName))
                .build();
    }

    private static <T> List<T> sorted(
            Collection<AccessRules> parts, Function<AccessRules, List<T>> items, Function<T, String> name) {
        return parts.stream()
                .map(items)
                .flatMap(List::stream)
                .sorted(Comparator.comparing(name))
                .toList();
    }

    /**
     * Divides the rules into pieces of whole {@link #parts}. That of the cluster comes last, because its users may have
     * roles of the others.
     */
    public static List<AccessRules> pieces(AccessRules rules) {
        List<AccessRules> pieces = new ArrayList<>();
        List<AccessRules> piece = new ArrayList<>();
        long bytes = 0;
        for (AccessRules part : Lists.reverse(List.copyOf(parts(rules).values()))) {
            if (bytes > 0 && bytes + part.getSerializedSize() > PIECE_BYTES) {
                pieces.add(withParts(AccessRules.getDefaultInstance(), piece));
                piece.clear();
                bytes = 0;
            }
            piece.add(part);
            bytes += part.getSerializedSize();
        }
        pieces.add(withParts(AccessRules.getDefaultInstance(), piece));
        return pieces;
    }

    /** The keyspace that a user or role belongs to; empty for one of the cluster. */
    public static String keyspaceOf(String name) {
        return name.substring(0, Math.max(0, name.indexOf('/')));
    }
}
