package io.ringkv.auth.rules;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.ringkv.common.collect.PersistentMap;
import io.ringkv.rpc.AccessDelta;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ConfirmedKeyspace;
import io.ringkv.rpc.PrefixGrant;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.User;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.Secrets;
import io.ringkv.rpc.support.UnboundCertificates;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One version of the access rules, prepared for look-ups. Immutable. Versions share the {@linkplain KeyspaceRules#parts
 * parts} that are equal, so a change costs only as much as the parts that it touches.
 */
public final class Policy {
    /** The policy of a cluster that never had users. */
    public static final Policy NONE = new Policy(AccessRules.getDefaultInstance());

    /** The rules without their parts. */
    private final AccessRules head;

    private final PersistentMap<String, Part> parts;
    private final PersistentMap<String, ByteString> protectedKeyspaces;
    private final PersistentMap<Integer, List<String>> namesByTag;
    private final Totals totals;
    private final long fingerprint;

    /** By the roles of a user of the cluster, which may be those of any part. */
    private final Map<List<String>, Rights> clusterRights = new ConcurrentHashMap<>();

    private static final class Part {
        static final Part EMPTY = new Part(AccessRules.getDefaultInstance());

        final AccessRules rules;
        final long hash;
        final Map<String, User> users;
        final Map<String, Role> roles;
        final DeletedLives deleted;

        /** By the roles of a user of a keyspace. */
        final Map<List<String>, Rights> rights = new ConcurrentHashMap<>(1);

        Part(AccessRules rules) {
            this.rules = rules;
            this.hash = hashOf(rules);
            this.users = Maps.uniqueIndex(rules.getUsersList(), User::getName);
            this.roles = Maps.uniqueIndex(rules.getRolesList(), Role::getName);
            this.deleted = new DeletedLives(rules.getDeletedKeyspacesList());
        }

        /** The size of its users, roles and deleted keyspaces. */
        long memberBytes() {
            return (long) rules.getSerializedSize()
                    - rules.getProtectedKeyspacesList().stream()
                            .mapToInt(name -> CodedOutputStream.computeBytesSize(
                                    AccessRules.PROTECTED_KEYSPACES_FIELD_NUMBER, name))
                            .sum();
        }
    }

    /** Sums over all parts. */
    private record Totals(long hash, long bytes, long memberBytes) {
        Totals replacing(Part before, Part after) {
            return new Totals(
                    hash + after.hash - before.hash,
                    bytes + after.rules.getSerializedSize() - before.rules.getSerializedSize(),
                    memberBytes + after.memberBytes() - before.memberBytes());
        }
    }

    public Policy(AccessRules rules) {
        this(null, rules, List.of());
    }

    /**
     * Copies a policy, if there is one, with the fields and the parts of these rules. It lacks the other parts that are
     * named.
     */
    private Policy(@Nullable Policy base, AccessRules rules, Collection<String> replaced) {
        PersistentMap<String, Part> all = base == null ? new PersistentMap<>(String::compareTo) : base.parts;
        PersistentMap<String, ByteString> guarded =
                base == null ? new PersistentMap<>(String::compareTo) : base.protectedKeyspaces;
        PersistentMap<Integer, List<String>> tags =
                base == null ? new PersistentMap<>(Integer::compare) : base.namesByTag;
        Totals sums = base == null ? new Totals(0, 0, 0) : base.totals;
        Map<String, AccessRules> changed = KeyspaceRules.parts(rules);
        replaced.forEach(keyspace -> changed.putIfAbsent(keyspace, Part.EMPTY.rules));
        for (Map.Entry<String, AccessRules> each : changed.entrySet()) {
            Part before = all.getOrDefault(each.getKey(), Part.EMPTY);
            if (!before.rules.equals(each.getValue())) {
                Part after = new Part(each.getValue());
                all = all.with(each.getKey(), after.rules.getSerializedSize() == 0 ? null : after);
                guarded = guarded.with(
                        each.getKey(),
                        after.rules.getProtectedKeyspacesCount() == 0 ? null : after.rules.getProtectedKeyspaces(0));
                tags = retagged(tags, before, after);
                sums = sums.replacing(before, after);
            }
        }
        this.head = KeyspaceRules.withParts(rules, List.of());
        this.parts = all;
        this.protectedKeyspaces = guarded;
        this.namesByTag = tags;
        this.totals = sums;
        this.fingerprint = (hashOf(head) + sums.hash) | 1;
    }

    private static PersistentMap<Integer, List<String>> retagged(
            PersistentMap<Integer, List<String>> tags, Part before, Part after) {
        PersistentMap<Integer, List<String>> result = tags;
        for (String name : Sets.symmetricDifference(before.users.keySet(), after.users.keySet())) {
            int tag = Secrets.tag(name);
            Set<String> names = new TreeSet<>(result.getOrDefault(tag, List.of()));
            if (!names.remove(name)) {
                names.add(name);
            }
            result = result.with(tag, names.isEmpty() ? null : List.copyOf(names));
        }
        return result;
    }

    private static long hashOf(AccessRules rules) {
        return rules.getSerializedSize() == 0
                ? 0
                : Secrets.digest(rules.toByteString()).asReadOnlyByteBuffer().getLong();
    }

    /** Returns the policy to which a delta leads from this one. */
    public Policy with(AccessDelta delta) {
        return new Policy(this, delta.getRules(), delta.getKeyspacesList());
    }

    /** Returns the same rules under another version and member secret. */
    public Policy withVersion(long version, ByteString memberSecret) {
        return new Policy(
                this,
                head.toBuilder()
                        .setVersion(version)
                        .setMemberSecret(memberSecret)
                        .build(),
                List.of());
    }

    /** Returns the delta that leads here from a policy that differs only in these parts. */
    public AccessDelta deltaFrom(long earlierFingerprint, Collection<String> keyspaces) {
        return AccessDelta.newBuilder()
                .setFromFingerprint(earlierFingerprint)
                .addAllKeyspaces(keyspaces)
                .setRules(rulesOf(keyspaces))
                .build();
    }

    /** The names of the parts that may differ from those of an earlier policy. */
    public List<String> changedSince(Policy earlier) {
        List<String> changed = new ArrayList<>();
        parts.changesSince(earlier.parts, (keyspace, before, after) -> changed.add(keyspace));
        return changed;
    }

    /** The tags that a user of an earlier policy had, and none has now. */
    public List<Integer> tagsDeletedSince(Policy earlier) {
        List<Integer> deleted = new ArrayList<>();
        namesByTag.changesSince(earlier.namesByTag, (tag, before, after) -> {
            if (after == null) {
                deleted.add(tag);
            }
        });
        return deleted;
    }

    /** Identifies the whole content, with the version. It is never 0. */
    public long fingerprint() {
        return fingerprint;
    }

    /** Grows with every change; 0 if there never was one. */
    public long version() {
        return head.getVersion();
    }

    /** Whether authentication is enabled for the cluster. */
    public boolean isEnabled() {
        return head.getEnabled();
    }

    public ByteString memberSecret() {
        return head.getMemberSecret();
    }

    /** The encoded size of {@link #rules}. */
    public long bytes() {
        return head.getSerializedSize() + totals.bytes;
    }

    /** The encoded size of the users and roles of a keyspace, or with the empty name of the cluster. */
    long bytesIn(String keyspace) {
        return part(keyspace).memberBytes();
    }

    long bytesInAllKeyspaces() {
        return totals.memberBytes - bytesIn("");
    }

    /** The protected keyspaces that need no user on the other ports. */
    public List<ByteString> exposed() {
        return isEnabled() ? List.of() : List.copyOf(protectedKeyspaces.values());
    }

    private Part part(String keyspace) {
        return parts.getOrDefault(keyspace, Part.EMPTY);
    }

    private Rights expand(List<String> roles) {
        return new Rights(
                "",
                roles.contains(Rights.ADMIN_ROLE) ? Requirement.ADMIN : Requirement.USER,
                roles.stream()
                        .flatMap(role -> Stream.concat(role(role).getGrantsList().stream(), Stream.of(impliedBy(role))))
                        .toList());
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
        return isEnabled() || protectedKeyspaces.containsKey(keyspace);
    }

    public boolean hasUser(String name) {
        return part(KeyspaceNames.keyspaceOf(name)).users.containsKey(name);
    }

    /**
     * The keyspace to which a user is bound; empty for none. An unknown name counts like the known ones of its
     * keyspace, also of a deleted one, and a made-up keyspace like none.
     */
    public String keyspaceOfUser(String name) {
        String home = KeyspaceNames.keyspaceOf(name);
        boolean isKnown = !part(home).users.isEmpty() || !deleted(home).lives().isEmpty();
        return home.isEmpty() || !isKnown ? user(name).getKeyspace() : home;
    }

    /** What signs a user's tokens. It changes when the users of its keyspace are deleted, so no token outlives them. */
    public ByteString tokenSecret(String user) {
        long millis = deleted(KeyspaceNames.keyspaceOf(user)).usersEndedMillis();
        return millis == 0 ? memberSecret() : memberSecret().concat(ByteString.copyFrom(Longs.toByteArray(millis)));
    }

    /** The deleted keyspaces of a name. */
    public DeletedLives deleted(String keyspace) {
        return part(keyspace).deleted;
    }

    /** The confirmation of a name; without fields if it has none. */
    public ConfirmedKeyspace confirmed(String keyspace) {
        return KeyspaceRules.confirmed(part(keyspace).rules, keyspace);
    }

    /** Whether a certificate of a user who is bound to this keyspace belongs to a deleted keyspace of its name. */
    public boolean isOfDeletedKeyspace(String user, long issuedMillis, String keyspace) {
        return !deleted(keyspace).accepts(issuedMillis) && isTenantOf(user, keyspace);
    }

    /** Whether a user is a {@linkplain UnboundCertificates#isTenant tenant} of this keyspace. */
    public boolean isTenantOf(String user, String keyspace) {
        return user(user).getKeyspace().equals(keyspace) && UnboundCertificates.isTenant(user(user));
    }

    public boolean hasUsers() {
        return !namesByTag.isEmpty();
    }

    /** All users, in no defined order. */
    public Stream<User> users() {
        return parts.values().stream().flatMap(part -> part.rules.getUsersList().stream());
    }

    /** Builds the whole rules, which takes time in proportion to all tenants. */
    public AccessRules rules() {
        return rulesOf(parts.keySet());
    }

    /** The rules with only the parts of these names. */
    public AccessRules rulesOf(Collection<String> keyspaces) {
        return KeyspaceRules.withParts(
                head,
                keyspaces.stream()
                        .distinct()
                        .map(keyspace -> part(keyspace).rules)
                        .toList());
    }

    /** A user without credentials and roles if there is none of this name. */
    public User user(String name) {
        return part(KeyspaceNames.keyspaceOf(name)).users.getOrDefault(name, User.getDefaultInstance());
    }

    /** A role without a name if there is none. */
    Role role(String name) {
        return part(KeyspaceNames.keyspaceOf(name)).roles.getOrDefault(name, Role.getDefaultInstance());
    }

    /** Only users of different keyspaces may share a tag. */
    List<String> namesOfTag(int tag) {
        return namesByTag.getOrDefault(tag, List.of());
    }

    /** The rights of a user with this {@linkplain AccessChanges#tag tag}; null if there is none. */
    public @Nullable Rights rightsOfTag(int tag) {
        List<String> names = namesOfTag(tag);
        return names.isEmpty() ? null : rightsOf(names.get(0));
    }

    /** The rights of a user for whom a member vouches; null if there is no such user. */
    public @Nullable Rights rightsOf(String name) {
        String home = KeyspaceNames.keyspaceOf(name);
        Part part = part(home);
        User user = part.users.get(name);
        if (user == null) {
            return name.equals(Rights.MEMBER.user()) ? Rights.MEMBER : null;
        }
        // A user of a keyspace may enter it even without a role, as if it had one that grants no key.
        Rights shared = (home.isEmpty() ? clusterRights : part.rights)
                .computeIfAbsent(
                        user.getRolesList(),
                        roles -> expand(Stream.concat(roles.stream(), Stream.of(KeyspaceNames.of(home, "")))
                                .toList()));
        return new Rights(name, shared);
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
            case SIGNED_TOKEN -> SignedToken.isGenuine(claim.secret(), user, tokenSecret(user.getName()));
            case CERTIFICATE -> user.getCertificate();
            case MEMBER_SECRET ->
                matches(
                        ByteString.copyFrom(
                                Base64.getEncoder().encode(memberSecret().toByteArray())),
                        ByteString.copyFromUtf8(claim.secret()));
            case MEMBER_CERTIFICATE -> true;
        };
        if (!holds) {
            return null;
        }
        return claim.user().isEmpty() ? Rights.MEMBER : rightsOf(claim.user());
    }

    private static boolean matches(ByteString stored, ByteString presented) {
        return !stored.isEmpty() && MessageDigest.isEqual(stored.toByteArray(), presented.toByteArray());
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Policy policy
                && head.equals(policy.head)
                && changedSince(policy).stream()
                        .allMatch(keyspace -> part(keyspace).rules.equals(policy.part(keyspace).rules));
    }

    @Override
    public int hashCode() {
        return Long.hashCode(fingerprint);
    }
}
