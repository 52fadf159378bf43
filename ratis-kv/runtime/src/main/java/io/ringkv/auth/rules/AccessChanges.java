package io.ringkv.auth.rules;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multimap;
import com.google.protobuf.ByteString;
import io.ringkv.common.Feature;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessDelta;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ConfirmedKeyspace;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceContinuation;
import io.ringkv.rpc.KeyspaceEnd;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.PrefixGrant;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.User;
import io.ringkv.rpc.UserToken;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.Passwords;
import io.ringkv.rpc.support.Secrets;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies changes to the access rules. The managers replay these decisions from their log, so a changed rule needs a
 * new feature level.
 *
 * <p>Invariants: while authentication is enabled, an admin can sign in. A protected keyspace has a user {@code root}
 * with the role {@code root}. The users and roles {@linkplain KeyspaceNames of a keyspace} have no right outside it.
 */
public final class AccessChanges {
    /** The built-in role that has every right. */
    public static final String ADMIN = Rights.ADMIN_ROLE;

    /** Every process expands the grants of each distinct list of roles, which the size of the rules does not bound. */
    private static final int KEYSPACE_GRANTS_MAX = 10_000;

    private static final int TOKENS_MAX = 16;
    private static final int ITERATIONS_MIN = 1_000;
    private static final int ITERATIONS_MAX = 2_000_000;

    private final SortedMap<String, User> users = new TreeMap<>();
    private final SortedMap<String, Role> roles = new TreeMap<>();
    private final Multimap<Integer, String> addedByTag = ArrayListMultimap.create();
    private final Set<String> protectedKeyspaces = new TreeSet<>();
    private final SortedMap<String, DeletedLives> deleted = new TreeMap<>();
    private final SortedMap<String, ConfirmedKeyspace> confirmed = new TreeMap<>();
    private final Policy before;
    private final int level;
    private final Set<String> touched;
    private boolean enabled;

    /** A change is not allowed. The message is one sentence. */
    public static final class Refused extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final ErrorCode code;

        private Refused(ErrorCode code, String sentence) {
            super(sentence);
            this.code = code;
        }

        public ErrorCode code() {
            return code;
        }
    }

    /** @param rules the parts of the policy that the change may read or write */
    private AccessChanges(Policy before, AccessRules rules, int level) {
        this.before = before;
        this.level = level;
        this.touched = KeyspaceRules.parts(rules).keySet();
        enabled = rules.getEnabled();
        protectedKeyspaces.addAll(protectedIn(rules));
        rules.getUsersList().forEach(user -> users.put(user.getName(), user));
        rules.getRolesList().forEach(role -> roles.put(role.getName(), role));
        addDeleted(rules);
        rules.getConfirmedKeyspacesList().forEach(keyspace -> confirmed.put(keyspace.getName(), keyspace));
    }

    /** Like {@link #apply(Policy, AccessChange, int)}, by the limits of this release. */
    public static AccessRules apply(AccessRules rules, AccessChange change) {
        return apply(new Policy(rules), change, FeatureLevel.HIGHEST).rules();
    }

    /**
     * The rules after a change, with their version and member secret as before. It visits only the parts of the cluster
     * and of the keyspaces that the change names.
     *
     * @throws Refused if the change is refused
     */
    public static Policy apply(Policy before, AccessChange change, int level) {
        Set<String> touched =
                new TreeSet<>(KeyspaceRules.parts(change.getInstallPart()).keySet());
        touched.addAll(List.of("", change.getName(), KeyspaceNames.keyspaceOf(change.getName())));
        AccessRules rules = change.hasInstall() ? before.rules() : before.rulesOf(touched);
        if (!ChangeTickets.allow(rules, change)) {
            throw new Refused(
                    ErrorCode.CONDITION_FAILED,
                    "Another command has changed the users of keyspace " + change.getName() + " meanwhile");
        }
        String tenant = ChangeKinds.tenantOf(change);
        if (change.hasDeletedMillis()
                && change.getDeletedMillis() != before.deleted(tenant).lastMillis()) {
            throw new Refused(ErrorCode.KEYSPACE_NOT_FOUND, "The keyspace " + tenant + " was deleted during the call");
        }
        AccessChanges changes = new AccessChanges(before, rules, level);
        changes.make(change.getName(), change);
        AccessRules after = rules.toBuilder()
                .setEnabled(changes.enabled)
                .clearUsers()
                .addAllUsers(changes.users.values())
                .clearRoles()
                .addAllRoles(changes.roles.values())
                .clearProtectedKeyspaces()
                .addAllProtectedKeyspaces(changes.protectedKeyspaces.stream()
                        .map(ByteString::copyFromUtf8)
                        .toList())
                .clearDeletedKeyspaces()
                .addAllDeletedKeyspaces(changes.deleted.values().stream()
                        .flatMap(each -> each.lives().stream())
                        .toList())
                .clearTickets()
                .addAllTickets(ChangeTickets.after(change))
                .clearConfirmedKeyspaces()
                .addAllConfirmedKeyspaces(changes.confirmed.values())
                .build();
        Lockouts.find(after, changes.protectedKeyspaces, changes.users).ifPresent(sentence -> {
            throw new Refused(ErrorCode.SAFETY_REFUSED, sentence);
        });
        Policy result = before.with(AccessDelta.newBuilder()
                .addAllKeyspaces(touched)
                .setRules(after)
                .build());
        String keyspace = change.hasInstallKeyspace() || change.hasSetRoot()
                ? change.getName()
                : KeyspaceNames.keyspaceOf(change.getName());
        if (!change.hasEndKeyspace() && !change.hasSetTicket()) {
            new AccessSizes(before, result, level).excess(keyspace).ifPresent(sentence -> {
                throw invalid(sentence);
            });
        }
        long grants = keyspace.isEmpty() ? 0 : changes.expandedGrants(keyspace);
        if (grants > KEYSPACE_GRANTS_MAX && grants > new AccessChanges(before, rules, level).expandedGrants(keyspace)) {
            throw invalid("The users of keyspace " + keyspace + " would have " + grants
                    + " grants, counted once for users with the same roles; the limit is " + KEYSPACE_GRANTS_MAX);
        }
        return result;
    }

    private long expandedGrants(String keyspace) {
        return users.values().stream()
                .filter(user -> KeyspaceNames.keyspaceOf(user.getName()).equals(keyspace))
                .map(User::getRolesList)
                .distinct()
                .flatMap(List::stream)
                .mapToLong(role ->
                        roles.getOrDefault(role, Role.getDefaultInstance()).getGrantsCount())
                .sum();
    }

    /** The keyspaces in which {@code etcdctl auth enable} is in force. */
    public static List<String> protectedIn(AccessRules rules) {
        return rules.getProtectedKeyspacesList().stream()
                .map(ByteString::toStringUtf8)
                .toList();
    }

    /** Marks what a user owns in a shard. Only users of different keyspaces may have the same tag. */
    public static int tag(String user) {
        return Secrets.tag(user);
    }

    private void make(String name, AccessChange change) {
        switch (change.getChangeCase()) {
            case SET_ENABLED -> enabled = change.getSetEnabled();
            case ADD_USER -> addUser(name, change.getAddUser());
            case DELETE_USER -> users.remove(name);
            case SET_PASSWORD -> put(user(name).setPassword(change.getSetPassword()));
            case DELETE_PASSWORD -> put(user(name).clearPassword());
            case SET_CERTIFICATE -> put(user(name).setCertificate(change.getSetCertificate()));
            case SET_KEYSPACE -> put(user(name).setKeyspace(change.getSetKeyspace()));
            case ADD_TOKEN ->
                put(withoutToken(name, change.getAddToken().getName()).addTokens(change.getAddToken()));
            case DELETE_TOKEN -> put(withoutToken(name, change.getDeleteToken()));
            case GRANT_ROLE -> put(user(name).addRoles(change.getGrantRole()));
            case REVOKE_ROLE -> put(withoutRole(name, existing(change.getRevokeRole())));
            case ADD_ROLE -> addRole(name);
            case DELETE_ROLE -> {
                roles.remove(changeable(name));
                List.copyOf(users.keySet()).forEach(user -> put(withoutRole(user, name)));
            }
            case GRANT_PREFIX -> grant(name, List.of(change.getGrantPrefix()), true);
            case REVOKE_PREFIX -> grant(name, List.of(change.getRevokePrefix()), false);
            case SET_GRANT -> {
                PrefixGrant grant = change.getSetGrant();
                grant(
                        name,
                        List.of(grant.toBuilder().setRead(true).setWrite(true).build()),
                        false);
                grant(name, grant.getRead() || grant.getWrite() ? List.of(grant) : List.of(), true);
            }
            case SET_PROTECTED -> {
                if (change.getSetProtected()) {
                    protectedKeyspaces.add(name);
                } else {
                    protectedKeyspaces.remove(name);
                }
            }
            case DELETE_KEYSPACE -> deleteKeyspace(name);
            case END_KEYSPACE -> endKeyspace(name, change.getEndKeyspace());
            case CONTINUE_KEYSPACE -> continueKeyspace(name, change.getContinueKeyspace());
            case ACCEPT_CERTIFICATES -> deleted.put(name, livesOf(name).allAccepted(change.getAcceptCertificates()));
            case CONFIRM_KEYSPACE -> confirm(name, change.getConfirmKeyspace());
            case SET_TICKET -> requireKeyspace(name);
            case INSTALL_KEYSPACE -> installKeyspace(name, change.getInstallKeyspace());
            case INSTALL -> install(change.getInstall());
            case INSTALL_PART -> add(change.getInstallPart());
            case SET_ROOT -> setRoot(name, change.getSetRoot());
            case CHANGE_NOT_SET ->
                throw new Refused(
                        ErrorCode.OPERATION_UNSUPPORTED, "This manager does not support the requested change");
        }
    }

    private void deleteKeyspace(String keyspace) {
        Predicate<String> isOwn = name -> name.startsWith(KeyspaceNames.of(keyspace, ""));
        protectedKeyspaces.remove(keyspace);
        roles.keySet().removeIf(isOwn);
        users.keySet().removeIf(isOwn);
        revokeFromAll(isOwn);
    }

    private void confirm(String keyspace, ConfirmedKeyspace confirmation) {
        requireKeyspace(keyspace);
        if (confirmation.getId() == 0) {
            confirmed.remove(keyspace);
        } else {
            confirmed.put(keyspace, confirmation.toBuilder().setName(keyspace).build());
        }
    }

    private DeletedLives livesOf(String keyspace) {
        requireKeyspace(keyspace);
        return deleted.getOrDefault(keyspace, new DeletedLives(List.of()));
    }

    private void addDeleted(AccessRules source) {
        source.getDeletedKeyspacesList().stream()
                .collect(Collectors.groupingBy(DeletedKeyspace::getName, TreeMap::new, Collectors.toList()))
                .forEach((name, lives) -> deleted.put(name, new DeletedLives(lives)));
    }

    private void endKeyspace(String keyspace, KeyspaceEnd end) {
        DeletedLives lives = livesOf(keyspace);
        KeyspaceEnd.Users wanted = end.getUsers();
        DeletedKeyspace known = end.getIdsCount() == 0 ? null : lives.recordOf(end);
        boolean takesKept = known != null
                && known.getUsersKept()
                && (wanted == KeyspaceEnd.Users.DELETE_ONCE || wanted == KeyspaceEnd.Users.DELETE_AGAIN);
        boolean records = end.getIdsCount() > 0 && (known == null || takesKept);
        boolean keeps =
                wanted == KeyspaceEnd.Users.KEEP || (wanted == KeyspaceEnd.Users.KEEP_IF_LEFT && hasOwnRules(keyspace));
        if (records && keeps) {
            deleted.put(keyspace, lives.ended(keyspace, end, true, List.of(), List.of()));
        } else if (records) {
            List<User> members = DeletedLives.membersOf(keyspace, users.values());
            deleteKeyspace(keyspace);
            deleted.put(keyspace, lives.ended(keyspace, end, false, revokeGrantsIn(keyspace), members));
        } else if (wanted == KeyspaceEnd.Users.DELETE_AGAIN) {
            deleteKeyspace(keyspace);
        }
        if (end.hasSuccessor()) {
            installKeyspace(keyspace, end.getSuccessor());
        }
    }

    /** A protected keyspace always has a user. */
    private boolean hasOwnRules(String keyspace) {
        return Stream.concat(users.keySet().stream(), roles.keySet().stream())
                .anyMatch(name -> KeyspaceNames.keyspaceOf(name).equals(keyspace));
    }

    /** Takes all rights in a keyspace from the cluster's roles, and returns them. */
    private List<Role> revokeGrantsIn(String keyspace) {
        List<Role> revoked = KeyspaceRules.rolesInto(
                AccessRules.newBuilder().addAllRoles(roles.values()).build(), keyspace);
        revoked.forEach(role -> grant(role.getName(), role.getGrantsList(), false));
        return revoked;
    }

    private void continueKeyspace(String keyspace, KeyspaceContinuation source) {
        DeletedLives lives = livesOf(keyspace);
        lives.revokedFrom(source).stream()
                .filter(role -> roles.containsKey(role.getName()))
                .forEach(role -> grant(role.getName(), role.getGrantsList(), true));
        Predicate<String> exists = role -> roles.containsKey(role) || KeyspaceNames.isRoot(role);
        lives.membersFrom(source, exists).stream()
                .filter(member -> users.containsKey(member.getName()))
                .forEach(member -> put(user(member.getName()).addAllRoles(member.getRolesList())));
        deleted.put(keyspace, lives.continued(keyspace, source, exists));
    }

    private void revokeFromAll(Predicate<String> isRevoked) {
        users.replaceAll((name, user) -> user.toBuilder()
                .clearRoles()
                .addAllRoles(
                        user.getRolesList().stream().filter(isRevoked.negate()).toList())
                .build());
    }

    /** Never ends the keyspace's protection. Users of the cluster keep those of its roles that still exist. */
    private void installKeyspace(String keyspace, AccessRules source) {
        UnaryOperator<String> whole = name -> KeyspaceNames.of(keyspace, name);
        Predicate<String> isOwn = name -> name.startsWith(whole.apply(""));
        checkKeyspace(keyspace);
        roles.keySet().removeIf(isOwn);
        users.keySet().removeIf(isOwn);
        for (Role role : source.getRolesList()) {
            String name = whole.apply(role.getName());
            addRole(name);
            grant(
                    name,
                    role.getGrantsList().stream()
                            .map(grant ->
                                    grant.toBuilder().setKeyspace(keyspace).build())
                            .toList(),
                    true);
        }
        revokeFromAll(role -> isOwn.test(role) && !roles.containsKey(role) && !KeyspaceNames.isRoot(role));
        for (User user : source.getUsersList()) {
            addUser(
                    whole.apply(user.getName()),
                    user.toBuilder()
                            .clearRoles()
                            .addAllRoles(user.getRolesList().stream().map(whole).toList())
                            .build());
        }
        if (source.getEnabled()) {
            protectedKeyspaces.add(keyspace);
        }
    }

    private void addUser(String name, User user) {
        int tag = tag(named("user", name));
        for (String other : Iterables.concat(before.namesOfTag(tag), addedByTag.get(tag))) {
            if (!other.equals(name) && !mayShareTag(name, other)) {
                throw invalid("The name " + name + " has the same hash as that of user " + other + "; choose another");
            }
        }
        addedByTag.put(tag, name);
        User existing = users.get(name);
        put(user.toBuilder()
                .setName(name)
                .setKeyspace(user.getKeyspace().isEmpty() ? KeyspaceNames.keyspaceOf(name) : user.getKeyspace()));
        if (existing != null && !Objects.equals(existing, users.get(name))) {
            throw invalid("User " + name + " exists already");
        }
    }

    /**
     * Users of different keyspaces never meet on a key. Among 30 000 of them, two have the same tag in one cluster of
     * ten.
     */
    private boolean mayShareTag(String name, String other) {
        String home = KeyspaceNames.keyspaceOf(name);
        String otherHome = KeyspaceNames.keyspaceOf(other);
        return Feature.MANY_TENANTS.isActive(level)
                && !home.isEmpty()
                && !otherHome.isEmpty()
                && !home.equals(otherHome);
    }

    private void setRoot(String keyspace, PasswordHash password) {
        checkKeyspace(keyspace);
        String root = KeyspaceNames.rootOf(keyspace);
        addRole(root);
        if (!users.containsKey(root)) {
            addUser(root, User.newBuilder().setCertificate(true).build());
        }
        put(user(root).setPassword(password).addRoles(root));
        protectedKeyspaces.add(keyspace);
    }

    private User.Builder user(String name) {
        User user = users.get(named("user", name));
        if (user == null) {
            throw new Refused(ErrorCode.USER_NOT_FOUND, "There is no user " + name);
        }
        return user.toBuilder();
    }

    private User.Builder withoutToken(String name, String token) {
        User.Builder user = user(name);
        List<UserToken> kept = user.getTokensList().stream()
                .filter(each -> !each.getName().equals(token))
                .toList();
        return user.clearTokens().addAllTokens(kept);
    }

    private User.Builder withoutRole(String name, String role) {
        User.Builder user = user(name);
        List<String> kept =
                user.getRolesList().stream().filter(each -> !each.equals(role)).toList();
        return user.clearRoles().addAllRoles(kept);
    }

    /** Validates a user and stores it in its canonical form. */
    private void put(User.Builder user) {
        checkKeyspace(user.getKeyspace());
        String home = KeyspaceNames.keyspaceOf(user.getName());
        if (!home.isEmpty()
                && (!user.getKeyspace().equals(home)
                        || user.getTokensCount() > 0
                        || !user.getRolesList().stream()
                                .map(KeyspaceNames::keyspaceOf)
                                .allMatch(home::equals))) {
            throw invalid("User " + user.getName() + " belongs to the keyspace " + home
                    + ", so it can have no token, and no other keyspace or role");
        }
        PasswordHash password = user.getPassword();
        if (password.getBcrypt() && !Passwords.isBcrypt(password.getHash())) {
            throw invalid("The password hash of user " + user.getName() + " is not " + Passwords.BCRYPT_FORM);
        }
        if (user.hasPassword()
                && !password.getBcrypt()
                && (password.getIterations() < ITERATIONS_MIN
                        || password.getIterations() > ITERATIONS_MAX
                        || password.getSalt().size() != Secrets.SALT_BYTES
                        || password.getHash().size() != Secrets.HASH_BYTES)) {
            throw invalid("A password hash needs " + ITERATIONS_MIN + " to " + ITERATIONS_MAX + " iterations, "
                    + Secrets.SALT_BYTES + " bytes of salt and " + Secrets.HASH_BYTES + " bytes of hash");
        }
        SortedMap<String, UserToken> tokens = new TreeMap<>();
        for (UserToken token : user.getTokensList()) {
            if (token.getDigest().size() != Secrets.DIGEST_BYTES) {
                throw invalid("The digest of a token must have " + Secrets.DIGEST_BYTES + " bytes");
            }
            tokens.put(named("token", token.getName()), token);
        }
        if (tokens.size() > TOKENS_MAX) {
            throw invalid(
                    "User " + user.getName() + " would have " + tokens.size() + " tokens; the limit is " + TOKENS_MAX);
        }
        Set<String> granted = new TreeSet<>(user.getRolesList());
        granted.forEach(this::existing);
        users.put(
                user.getName(),
                user.clearTokens()
                        .addAllTokens(tokens.values())
                        .clearRoles()
                        .addAllRoles(granted)
                        .build());
    }

    private void addRole(String name) {
        roles.putIfAbsent(changeable(name), Role.newBuilder().setName(name).build());
    }

    private void grant(String name, List<PrefixGrant> changes, boolean gives) {
        Role role = roles.get(changeable(name));
        if (role == null) {
            throw noRole(name);
        }
        String home = KeyspaceNames.keyspaceOf(name);
        SortedMap<PrefixGrant, PrefixGrant> grants = new TreeMap<>(Comparator.comparing(PrefixGrant::getKeyspace)
                .thenComparing(PrefixGrant::getPrefix, KeyspaceMessages.KEY_ORDER)
                .thenComparing(PrefixGrant::hasRangeEnd)
                .thenComparing(PrefixGrant::getRangeEnd, KeyspaceMessages.KEY_ORDER));
        role.getGrantsList().forEach(grant -> grants.put(grant, grant));
        for (PrefixGrant change : changes) {
            ByteString prefix = change.getPrefix();
            if (prefix.size() > Limits.MAX_KEY_BYTES || !(change.getRead() || change.getWrite())) {
                throw invalid(
                        "A grant needs read or write, and a prefix of at most " + Limits.MAX_KEY_BYTES + " bytes");
            }
            checkKeyspace(change.getKeyspace());
            if (!home.isEmpty() && !home.equals(change.getKeyspace())) {
                throw invalid("The role " + name + " can have rights only in the keyspace " + home);
            }
            if (change.hasRangeEnd()
                    && (change.getKeyspace().isEmpty()
                            || change.getRangeEnd().size() > Limits.MAX_KEY_BYTES
                            || !KeyspaceMessages.contains(
                                    KeyspaceMessages.span(prefix, change.getRangeEnd()), prefix))) {
                throw invalid("A grant on a range needs a keyspace, and an end of at most " + Limits.MAX_KEY_BYTES
                        + " bytes after its start");
            }
            PrefixGrant former = grants.getOrDefault(change, PrefixGrant.getDefaultInstance());
            PrefixGrant.Builder after = PrefixGrant.newBuilder()
                    .setKeyspace(change.getKeyspace())
                    .setPrefix(prefix)
                    .setRead(change.getRead() ? gives : former.getRead())
                    .setWrite(change.getWrite() ? gives : former.getWrite());
            grants.put(change, (change.hasRangeEnd() ? after.setRangeEnd(change.getRangeEnd()) : after).build());
        }
        grants.values().removeIf(grant -> !grant.getRead() && !grant.getWrite());
        roles.put(
                name,
                role.toBuilder().clearGrants().addAllGrants(grants.values()).build());
    }

    /** Leaves out the confirmations, because a restored keyspace has a new id. */
    private void add(AccessRules source) {
        for (Role role : source.getRolesList()) {
            addRole(role.getName());
            grant(role.getName(), role.getGrantsList(), true);
        }
        source.getUsersList().forEach(user -> addUser(user.getName(), user));
        addDeleted(source);
        protectedKeyspaces.addAll(protectedIn(source));
    }

    private void install(AccessRules source) {
        AccessChanges copy = new AccessChanges(Policy.NONE, AccessRules.getDefaultInstance(), level);
        copy.add(source);
        boolean isRepeated = users.equals(copy.users) && roles.equals(copy.roles);
        if (!isRepeated && !(users.isEmpty() && roles.isEmpty())) {
            throw new Refused(
                    ErrorCode.SAFETY_REFUSED, "Users and roles can be installed only into a cluster that has none");
        }
        users.putAll(copy.users);
        roles.putAll(copy.roles);
        deleted.putAll(copy.deleted);
        protectedKeyspaces.addAll(protectedIn(source));
    }

    /** As in etcd, a keyspace's role root can be granted without being added. */
    private String existing(String role) {
        if (!role.equals(ADMIN) && !KeyspaceNames.isRoot(role) && !hasRole(named("role", role))) {
            throw noRole(role);
        }
        return role;
    }

    /** A user of the cluster may have roles of keyspaces that the change does not touch. */
    private boolean hasRole(String role) {
        return roles.containsKey(role)
                || (!touched.contains(KeyspaceNames.keyspaceOf(role))
                        && !before.role(role).getName().isEmpty());
    }

    private static Refused noRole(String role) {
        return new Refused(ErrorCode.ROLE_NOT_FOUND, "There is no role " + role);
    }

    private static String changeable(String role) {
        if (role.equals(ADMIN)) {
            throw invalid("The role admin is built in, has every right and cannot be changed");
        }
        return named("role", role);
    }

    private static String named(String kind, String name) {
        if (!kind.equals("token") && KeyspaceMessages.isName(KeyspaceNames.keyspaceOf(name))) {
            if (!KeyspaceNames.isName(name)) {
                throw invalid("The name of a " + kind + " in a keyspace must have 1 to "
                        + KeyspaceNames.NAME_CHARACTERS_MAX + " characters, and no control character");
            }
        } else if (!KeyspaceNames.isOfCluster(name)) {
            throw invalid("The name of a " + kind + " must have 1 to 64 ASCII letters, digits or the characters"
                    + " . _ @ -, and begin with a letter or digit");
        }
        return name;
    }

    private static void checkKeyspace(String name) {
        if (!name.isEmpty()) {
            requireKeyspace(name);
        }
    }

    private static void requireKeyspace(String name) {
        if (!KeyspaceMessages.isName(name)) {
            throw invalid("The name of the keyspace is not valid");
        }
    }

    private static Refused invalid(String sentence) {
        return new Refused(ErrorCode.INVALID_ARGUMENT, sentence);
    }
}
