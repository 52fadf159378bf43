package io.ringkv.auth.rules;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.PrefixGrant;
import io.ringkv.rpc.User;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One version of the access rules, prepared for look-ups. Immutable. */
public final class Policy {
    /** The policy of a cluster that never had users. */
    public static final Policy NONE = new Policy(AccessRules.getDefaultInstance());

    private final AccessRules rules;
    private final Set<String> protectedKeyspaces;
    private final Map<String, User> users = new HashMap<>();
    private final Map<String, Rights> rights = new HashMap<>();
    private final Map<Integer, String> namesByTag = new HashMap<>();

    public Policy(AccessRules rules) {
        this.rules = rules;
        this.protectedKeyspaces = Set.copyOf(AccessChanges.protectedIn(rules));
        Map<String, List<PrefixGrant>> grants = new HashMap<>();
        rules.getRolesList().forEach(role -> grants.put(role.getName(), role.getGrantsList()));
        Map<List<String>, Rights> byRoles = new HashMap<>();
        for (User user : rules.getUsersList()) {
            // A user of a keyspace may enter it even without a role, as if it had one that grants no key.
            String home = KeyspaceNames.keyspaceOf(user.getName());
            List<String> roles = Stream.concat(user.getRolesList().stream(), Stream.of(KeyspaceNames.of(home, "")))
                    .toList();
            Rights shared = byRoles.computeIfAbsent(
                    roles,
                    first -> new Rights(
                            "",
                            roles.contains(AccessChanges.ADMIN) ? Requirement.ADMIN : Requirement.USER,
                            roles.stream()
                                    .flatMap(role -> Stream.concat(
                                            grants.getOrDefault(role, List.of()).stream(), Stream.of(impliedBy(role))))
                                    .toList()));
            users.put(user.getName(), user);
            namesByTag.put(AccessChanges.tag(user.getName()), user.getName());
            rights.put(user.getName(), new Rights(user.getName(), shared));
        }
        rights.put(Rights.MEMBER.user(), Rights.MEMBER);
    }

    /** A role of a keyspace admits to it, and its role root also grants all keys. */
    private static PrefixGrant impliedBy(String role) {
        boolean isRoot = KeyspaceNames.isRoot(role);
        return PrefixGrant.newBuilder()
                .setKeyspace(KeyspaceNames.keyspaceOf(role))
                .setRead(isRoot)
                .setWrite(isRoot)
                .build();
    }

    /** Whether rights are checked on the etcd ports of a keyspace or, if the name is empty, anywhere else. */
    public boolean checksRightsIn(String keyspace) {
        return rules.getEnabled() || protectedKeyspaces.contains(keyspace);
    }

    public boolean hasUser(String name) {
        return users.containsKey(name);
    }

    public AccessRules rules() {
        return rules;
    }

    /** A user without credentials and roles if there is none of this name. */
    public User user(String name) {
        return users.getOrDefault(name, User.getDefaultInstance());
    }

    /** The rights of the user with this {@linkplain AccessChanges#tag tag}; null if there is none. */
    public @Nullable Rights rightsOfTag(int tag) {
        return rights.get(namesByTag.get(tag));
    }

    /** The rights of a user for whom a member vouches; null if there is no such user. */
    public @Nullable Rights rightsOf(String user) {
        return rights.get(user);
    }

    /**
     * The rights of a caller; null if its claim does not hold.
     *
     * @param proof the hash of its password or the digest of its token; empty if that is not known
     */
    public @Nullable Rights rightsOf(Claim claim, ByteString proof) {
        User user = user(claim.user());
        boolean holds = switch (claim.kind()) {
            case NONE, MALFORMED -> false;
            case PASSWORD -> matches(user.getPassword().getHash(), proof);
            case TOKEN -> user.getTokensList().stream().anyMatch(token -> matches(token.getDigest(), proof));
            case SIGNED_TOKEN -> SignedToken.isGenuine(claim.secret(), user, rules);
            case CERTIFICATE -> user.getCertificate();
            case MEMBER_SECRET ->
                matches(
                        ByteString.copyFrom(Base64.getEncoder()
                                .encode(rules.getMemberSecret().toByteArray())),
                        ByteString.copyFromUtf8(claim.secret()));
            case MEMBER_CERTIFICATE -> true;
        };
        if (!holds) {
            return null;
        }
        return claim.user().isEmpty() ? Rights.MEMBER : rights.get(claim.user());
    }

    private static boolean matches(ByteString stored, ByteString presented) {
        return !stored.isEmpty() && MessageDigest.isEqual(stored.toByteArray(), presented.toByteArray());
    }
}
