package io.ringkv.support.restore;

import com.google.protobuf.ByteString;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Users;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceContinuation;
import io.ringkv.rpc.KeyspaceEnd;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceRules;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Carries users, roles and protection into a keyspace that is imported or restored. The methods block.
 *
 * <p>Invariant: a keyspace whose source checks rights opens only after no server would serve it without checking them,
 * or on request and after a warning.
 */
public final class UserCopy {
    /** The users and roles that belong to the keys of a source. */
    public interface Source {
        /** False if the source certainly has no users or roles, and checks no rights. */
        boolean hasUsers();

        /** The rules as {@link KeyspaceRules#of} describes them. */
        AccessRules users();

        static Source of(AccessRules users) {
            return new Source() {
                @Override
                public boolean hasUsers() {
                    return !users.equals(AccessRules.getDefaultInstance());
                }

                @Override
                public AccessRules users() {
                    return users;
                }
            };
        }
    }

    private final Users cluster;
    private final KeyspaceCalls target;
    private final String keyspace;
    private final Consumer<String> warnings;
    private final long ticket;

    public UserCopy(RingKvClient client, KeyspaceCalls target, Consumer<String> warnings) {
        this(client, target, warnings, 0);
    }

    /**
     * Unless the ticket is 0, its changes fail with {@code CONDITION_FAILED} if the keyspace does not have that ticket.
     */
    public UserCopy(RingKvClient client, KeyspaceCalls target, Consumer<String> warnings, long ticket) {
        this.ticket = ticket;
        this.cluster = new Users(client, target.timeout());
        this.target = target;
        this.keyspace = target.name();
        this.warnings = warnings;
    }

    /** Warns if the source has users that stay behind. Needs no manager. */
    public void omit(Source source) {
        if (source.hasUsers()) {
            warnings.accept(
                    "The users, roles and authentication of the source are not copied. Keyspace "
                            + keyspace
                            + " will be open to everybody, unless authentication is already enabled for it or for the cluster.");
        }
    }

    /**
     * Like {@link #prepare}, but users and roles that the name already has stay as they are.
     *
     * @throws RingKvException {@code SAFETY_REFUSED} if they would leave the keys of a protected source open
     */
    public Runnable prepareUnlessOwn(Source source) {
        AccessRules present = present();
        AccessRules own = KeyspaceRules.of(present, keyspace);
        if (!hasUsersOrRoles(own)) {
            return prepare(source);
        }
        if (!own.getEnabled() && usersOf(source).getEnabled()) {
            throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                    .sentence(
                            "The source is protected, but the name " + keyspace
                                    + " has users or roles of its own and no protection, so the copy would be open to everybody")
                    .advice(
                            "Add --with-users to replace them by those of the source, or --without-users to accept that")
                    .build();
        }
        return () -> {
            warnings.accept("Keyspace " + keyspace + " keeps its own users and roles. With --with-users, it would get"
                    + " those of the source.");
            if (KeyspaceRules.isProtected(present, keyspace)) {
                // They may stem from a run that has failed before this step.
                enforceProtection();
            }
        };
    }

    /** Whether this is the record of an unfinished load that has already installed the users of the source. */
    public boolean wasInterrupted(KeyspaceRecord present, Source source) {
        if (present.getState() != KeyspaceRecord.State.LOADING || !source.hasUsers()) {
            return false;
        }
        AccessRules own = KeyspaceRules.of(present(), keyspace);
        if (!hasUsersOrRoles(own)) {
            return false;
        }
        // Users that were kept can look the same. Installing them again is harmless only if nothing differs.
        AccessRules wanted = usersOf(source);
        return own.getUsersList().equals(wanted.getUsersList())
                && own.getRolesList().equals(wanted.getRolesList());
    }

    private static boolean hasUsersOrRoles(AccessRules own) {
        return own.getUsersCount() > 0 || own.getRolesCount() > 0;
    }

    private AccessRules present() {
        return readOrAdvise("The users of keyspace " + keyspace + " cannot be read", () -> cluster.read(keyspace));
    }

    private static AccessRules usersOf(Source source) {
        return readOrAdvise("The users of the source cannot be copied", source::users);
    }

    private static AccessRules readOrAdvise(String failure, Supplier<AccessRules> read) {
        try {
            return read.get();
        } catch (RingKvException e) {
            throw RingKvException.builder(e.code())
                    .sentence(failure)
                    .reason(String.valueOf(e.getMessage()))
                    .advice("To copy the keys without users and protection, add --without-users")
                    .build();
        }
    }

    /**
     * Names how the users, roles and protection of the restored keyspace differ from those of its source in a backup.
     */
    public List<String> missing(AccessRules saved, String source) {
        try {
            return KeyspaceRules.missing(saved, source, cluster.read(keyspace), keyspace);
        } catch (RingKvException e) {
            String unchecked =
                    "The users and the protection of keyspace " + keyspace + " could not be checked. " + e.getMessage();
            if (!KeyspaceRules.missing(saved, source, AccessRules.getDefaultInstance(), keyspace)
                    .isEmpty()) {
                return List.of(unchecked);
            }
            // Without users, a restore needs no manager.
            warnings.accept(unchecked);
            return List.of();
        }
    }

    /**
     * Like {@link #prepare}, but nothing of the former users remains, not even their protection. A source that has a
     * protection of its own is installed in one change.
     */
    public Runnable prepareReplacement(AccessRules users) {
        if (users.getEnabled() && KeyspaceRules.hasRoot(users)) {
            return prepare(Source.of(users));
        } else if (users.getEnabled() && !cluster.read(keyspace).getEnabled()) {
            throw lacksRoot("Run ringkv auth enable first");
        }
        return () -> {
            cluster.change(change().setSetProtected(false));
            prepareEvenIfEmpty(users).run();
        };
    }

    /**
     * Like {@link #prepareReplacement} for a mirror whose keys give way to another tenant's. One change also ends the
     * certificates of the former tenant, and the rights that the cluster's users have in the keyspace.
     *
     * @param ids a new one for this end, and then those of the mirror
     */
    public Runnable prepareSuccession(AccessRules users, List<Long> ids) {
        boolean hasRoot = KeyspaceRules.hasRoot(users);
        boolean isClusterProtected = cluster.read(keyspace).getEnabled();
        if (users.getEnabled() && !hasRoot && !isClusterProtected) {
            throw lacksRoot("Run ringkv auth enable first");
        }
        return () -> cluster.change(change().setEndKeyspace(KeyspaceEnd.newBuilder()
                .addAllIds(ids)
                .setWasMirror(true)
                .setSuccessor(users.toBuilder().setEnabled(users.getEnabled() && hasRoot))));
    }

    /** Gives the keyspace the ticket of this copy; 0 ends the one that it has. */
    public void setTicket() {
        cluster.change(AccessChange.newBuilder().setName(keyspace).setSetTicket(ticket));
    }

    /** Like {@link KeyspaceLives#resume}. */
    public void resume(List<Long> ids, List<DeletedKeyspace> earlier) {
        cluster.change(change().setContinueKeyspace(
                        KeyspaceContinuation.newBuilder().addAllIds(ids).addAllEarlier(earlier)));
    }

    private AccessChange.Builder change() {
        return AccessChange.newBuilder().setName(keyspace).setTicket(ticket);
    }

    private RingKvException lacksRoot(String advice) {
        return RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                .sentence("The keyspace " + keyspace
                        + " has to be protected, but the source has no user root with the role root")
                .advice(advice)
                .build();
    }

    /** Reads and checks the users, and changes nothing. Returns the step that installs them. */
    public Runnable prepare(Source source) {
        if (source.hasUsers()) {
            return prepare(() -> usersOf(source));
        }
        // A source without users replaces those that a former keyspace has left, unless its protection needs them.
        AccessRules present = cluster.read(keyspace);
        return KeyspaceRules.isProtected(present, keyspace) || !hasUsersOrRoles(KeyspaceRules.of(present, keyspace))
                ? () -> {}
                : prepareEvenIfEmpty(AccessRules.getDefaultInstance());
    }

    /** Like {@link #prepare}, but rules without users remove those of the keyspace. */
    public Runnable prepareEvenIfEmpty(AccessRules users) {
        return prepare(() -> users);
    }

    private Runnable prepare(Supplier<AccessRules> source) {
        AccessRules users = source.get();
        AccessRules present = cluster.read(keyspace);
        boolean hasRoot = KeyspaceRules.hasRoot(users);
        boolean isProtected = KeyspaceRules.isProtected(present, keyspace);
        if (!hasRoot && (isProtected || (users.getEnabled() && !present.getEnabled()))) {
            throw lacksRoot(
                    isProtected
                            ? "Pass --without-users to keep its present users"
                            : "Run ringkv auth enable first, or pass --without-users to accept an open copy");
        }
        return () -> {
            cluster.change(change().setInstallKeyspace(users.toBuilder().setEnabled(users.getEnabled() && hasRoot)));
            if (users.getEnabled() && !present.getEnabled()) {
                // Also if it was protected before: that may stem from a run that has failed here.
                enforceProtection();
                KeyspaceRules.warning(List.of(ByteString.copyFromUtf8(keyspace)))
                        .ifPresent(warnings);
            }
        };
    }

    private void enforceProtection() {
        Waits.result(target.requireAccessVersion(
                Waits.result(target.describe()).getId(), cluster.read(keyspace).getVersion()));
    }
}
