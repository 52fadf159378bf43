package io.ringkv.mirror;

import com.google.common.hash.Hashing;
import io.ringkv.auth.rules.AccessText;
import io.ringkv.auth.rules.DeletedLives;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.mirror.plan.Head;
import io.ringkv.mirror.plan.NameHistory;
import io.ringkv.mirror.plan.Sides;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ConfirmedKeyspace;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.UnboundCertificates;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives a mirror the users of its source. The methods block.
 *
 * <p>Invariant: it installs only users that belong to the mirror's keys, and none that were changed while the source
 * checked no rights. Users are found by the name of their keyspace, so it reads the records of both sides after them.
 */
final class UserSync {
    /** No users have this digest. */
    private static final long UNKNOWN_USERS = 2;

    private final MirrorSource source;
    private final MirrorTarget target;
    private final UserTickets tickets;

    /** The users of the mirror, or null if they have to be read. */
    private @Nullable AccessRules installed;

    /** Whether those include a protection of the keyspace itself. */
    private boolean isProtected;

    private boolean isExposed;

    /**
     * Whether the name was deleted here before, which may have ended certificates and grants that the source accepts.
     */
    private boolean hasEarlierLives;

    /** Those of the source that the managers were told last, or null. */
    private @Nullable List<DeletedKeyspace> toldLives;

    UserSync(MirrorSource source, MirrorTarget target) {
        this.source = source;
        this.target = target;
        this.tickets = new UserTickets(target);
    }

    /** An odd number. */
    static long digestOf(AccessRules users) {
        return Hashing.sha256().hashBytes(users.toByteArray()).asLong() | 1;
    }

    /** The users that a keyspace has now. */
    static AccessRules presentIn(MirrorTarget target) {
        return KeyspaceRules.of(new UserTickets(target).read(), target.name());
    }

    private AccessRules read() {
        AccessRules cluster = tickets.read();
        isProtected = KeyspaceRules.isProtected(cluster, target.name());
        hasEarlierLives = !KeyspaceRules.deleted(cluster, target.name()).isEmpty();
        return KeyspaceRules.of(cluster, target.name());
    }

    /** Describes each grant that a role of the cluster has in the mirror, and each role that a user of it has there. */
    List<String> clusterGrants() {
        AccessRules cluster = Waits.result(target.users.read(target.name()));
        return Stream.concat(
                        KeyspaceRules.rolesInto(cluster, target.name()).stream()
                                .flatMap(role -> role.getGrantsList().stream()
                                        .map(grant -> "role " + role.getName() + ", " + AccessText.of(grant))),
                        DeletedLives.membersOf(target.name(), cluster.getUsersList()).stream()
                                .flatMap(user -> user.getRolesList().stream()
                                        .map(role -> "user " + user.getName() + ", role " + role)))
                .toList();
    }

    /** Whether the source was last seen to check rights, while the mirror is open to everybody. */
    boolean isExposed() {
        return isExposed;
    }

    /** Another process may have changed the users of the mirror. */
    void forget() {
        installed = null;
        toldLives = null;
    }

    /**
     * Installs the users of the source, unless the mirror has them.
     *
     * @param id of the mirror's keyspace
     * @param verified the source that continues it
     * @param isExact false for a process that keeps following, which may lag and gives way to a promotion
     * @return the users of the source
     */
    AccessRules follow(long id, Head verified, boolean isExact) {
        AccessRules wanted = source.users(isExact);
        AccessRules present = installed == null ? read() : installed;
        installed = present;
        if (!isExact && !verified.isEtcd() && differ(wanted, present, verified)) {
            // A promotion may have installed later ones than the recent.
            wanted = source.users(true);
        }
        isExposed = wanted.getEnabled() && !present.getEnabled();
        if (livesDiffer(verified)) {
            tellLives(verified, () -> requireMirror(id, verified));
        }
        if (!differ(wanted, present, verified)) {
            return wanted;
        }
        // Users that the mirror has to refuse are found again and again, and must not cost a ticket each time.
        var unused = prepare(wanted, verified, 0);
        if (areTrusted(wanted, requireMirror(id, verified))) {
            installed = null;
            long ticket = tickets.next();
            Supplier<AccessRules> install = () -> installLatest(id, verified, present, ticket);
            wanted = isExact ? tickets.hold(ticket, install) : tickets.holdOnce(ticket, install);
        }
        isExposed = false;
        return wanted;
    }

    /** Reads the users of the source again under the ticket, because a promotion may have compared later ones. */
    private AccessRules installLatest(long id, Head verified, AccessRules present, long ticket) {
        AccessRules wanted = source.users(true);
        if (areTrusted(wanted, requireMirror(id, verified))) {
            prepare(wanted, verified, ticket).run();
            // The managers store the users of an etcd in another form, so reading them back would always find a
            // difference.
            installed = verified.isEtcd() ? resultOf(wanted, present) : null;
            isProtected |= needsProtection(wanted);
        }
        return wanted;
    }

    private Sides requireMirror(long id, Head verified) {
        Sides sides = sidesAfter(verified);
        if (sides.target().getId() != id
                || !sides.target().hasMirror()
                || sides.target().getMirror().hasCopy()) {
            throw new RingKvException(
                    ErrorCode.CONDITION_FAILED, "The keyspace " + target.name() + " is no longer this mirror");
        }
        return sides;
    }

    /** A certificate names its keyspace, so only a source of the same name says which are valid. */
    private boolean livesDiffer(Head head) {
        List<DeletedKeyspace> lives = source.earlierLives();
        return head.source().getName().equals(target.name())
                && (hasEarlierLives || !lives.isEmpty())
                && !lives.equals(toldLives);
    }

    private void tellLives(Head head, Runnable check) {
        List<DeletedKeyspace> lives = source.earlierLives();
        prepareLives(KeyspaceLives.idsWithKept(head.keyspace(), lives), lives, check)
                .run();
        toldLives = lives;
    }

    /** The lives that the source's name has had, if they concern the certificates of the mirror. */
    private List<DeletedKeyspace> readLives(Head head, boolean isExact) {
        if (!head.source().getName().equals(target.name())) {
            return List.of();
        }
        var unused = source.users(isExact);
        return source.earlierLives();
    }

    /**
     * @param ids of the keyspace to continue. Without any, the step only dates certificates, and gives no grant or role
     *     back
     */
    private Runnable prepareLives(List<Long> ids, List<DeletedKeyspace> lives, Runnable check) {
        return tickets.guard(check, ticket -> () -> target.users.resume(target.name(), ids, lives, ticket));
    }

    /** Like {@link #prepareForCopy}, for a mirror without users. The former owners of the name stay out of it too. */
    Optional<Runnable> prepareWithoutUsers(Head head, Runnable check) {
        List<DeletedKeyspace> lives = readLives(head, true);
        return lives.isEmpty() ? Optional.empty() : Optional.of(prepareLives(List.of(), lives, check));
    }

    /** For a mirror without users: tells the former owners of the name after a change or {@link #forget}. */
    void followWithoutUsers(long id, Head verified) {
        if (toldLives == null || !toldLives.equals(readLives(verified, false))) {
            // A promotion may have told later ones than the recent.
            List<DeletedKeyspace> lives = readLives(verified, true);
            if (!lives.isEmpty()) {
                prepareLives(List.of(), lives, () -> requireMirror(id, verified))
                        .run();
            }
            toldLives = lives;
        }
    }

    /**
     * Records that the original of a copy was deleted in the source, so that later certificates stay out after a
     * promotion too. It takes that back if the original was restored.
     */
    void shutOutLaterOwners(Sides sides) {
        if (!NameHistory.hasCopy(sides)) {
            return;
        }
        List<DeletedKeyspace> lives = historyOf(sides).toRecord();
        // The ticket orders only the changes in the target's cluster, so only its rules are read again.
        Runnable check = () -> {
            if (!withOwnRules(target.beside(source)).toRecord().equals(lives)) {
                throw new RingKvException(ErrorCode.CONDITION_FAILED, "The keyspace " + target.name() + " has changed");
            }
        };
        if (!lives.isEmpty()) {
            prepareLives(List.of(), lives, check).run();
        }
    }

    /**
     * Lets certificates without an id open the mirror once a switch has promoted it, if they open its source. That
     * takes effect with the promotion, and never if the mirror is opened by force.
     *
     * @param verified the source, whose users were read last
     */
    void confirmSuccessor(KeyspaceRecord mirror, Head verified) {
        if (!target.takesConfirmation() || !verified.source().getName().equals(target.name())) {
            return;
        }
        // The fence of an interrupted attempt has no successor that could have given the name away.
        KeyspaceRecord original = verified.keyspace().toBuilder()
                .clearAlarms()
                .addAllAlarms(verified.alarms().stream()
                        .filter(alarm -> KeyspaceMirrors.tagOf(alarm)
                                != mirror.getMirror().getTag())
                        .toList())
                .build();
        ConfirmedKeyspace wanted = UnboundCertificates.open(source.earlierLives(), source.confirmation(), original)
                ? UnboundCertificates.confirmationOf(mirror).toBuilder()
                        .setAfterSwitch(true)
                        .build()
                : ConfirmedKeyspace.getDefaultInstance();
        ConfirmedKeyspace present =
                KeyspaceRules.confirmed(Waits.result(target.users.read(target.name())), target.name());
        boolean isAdmins = present.equals(UnboundCertificates.confirmationOf(mirror));
        if (!isAdmins && !present.equals(wanted)) {
            target.users.confirm(target.name(), wanted);
        }
    }

    NameHistory historyOf(Sides sides) {
        // An etcd has no earlier lives, and its users cost a snapshot.
        if (!sides.source().isEtcd()) {
            var unused = source.users(true);
        }
        return withOwnRules(sides);
    }

    private NameHistory withOwnRules(Sides sides) {
        return new NameHistory(sides, Waits.result(target.users.read(target.name())), source.earlierLives());
    }

    private boolean differ(AccessRules wanted, AccessRules present, Head head) {
        return (needsProtection(wanted) && !isProtected)
                || endsProtection(wanted, head)
                || !resultOf(wanted, present).equals(present);
    }

    /** The authentication of the mirror's cluster does not replace it, because an admin may disable that. */
    private static boolean needsProtection(AccessRules wanted) {
        return wanted.getEnabled() && KeyspaceRules.hasRoot(wanted);
    }

    /** A keyspace loses its own protection when its source does. For an etcd it keeps it, as in an import. */
    private boolean endsProtection(AccessRules wanted, Head head) {
        return isProtected && !head.isEtcd() && !needsProtection(wanted);
    }

    /**
     * Checks the users for a copy of the source, and returns the step that installs them, unless the keyspace keeps its
     * own.
     *
     * @param endsFormer whether the keyspace's present users belong to other keys
     * @param check fails if the keyspace is no longer that of the copy
     */
    Optional<Runnable> prepareForCopy(KeyspaceRecord keyspace, Head head, boolean endsFormer, Runnable check) {
        Optional<Runnable> install = prepareUsers(keyspace, head, endsFormer).map(each -> tickets.guard(check, each));
        if (!livesDiffer(head)) {
            return install;
        }
        return Optional.of(() -> {
            // In this order, the former tenant's certificates never meet the new users.
            tellLives(head, check);
            if (install.isPresent()) {
                install.get().run();
                // The cluster's users get back only roles that exist.
                tellLives(head, check);
            }
        });
    }

    /** Like {@link #prepareForCopy}, for the keys of another tenant. No right of the former one leads into them. */
    Runnable prepareForOtherTenant(KeyspaceRecord keyspace, Head head, Runnable check) {
        AccessRules wanted = source.users(true);
        forget();
        requireChecked(sidesAfter(head));
        List<Long> ids = Stream.concat(
                        Stream.of(target.random.nextLong(1, Long.MAX_VALUE)), KeyspaceLives.idsOf(keyspace).stream())
                .toList();
        Runnable install =
                tickets.guard(check, ticket -> target.users.prepareSuccession(target.name(), wanted, ids, ticket));
        hasEarlierLives = true;
        return () -> {
            install.run();
            if (livesDiffer(head)) {
                tellLives(head, check);
            }
        };
    }

    private void requireChecked(Sides sides) {
        if (sides.source().isFenced() && !source.checksRightsWhenFenced()) {
            throw unchecked("Lift its fence, and check its users");
        }
    }

    /** Returns what prepares the change for a ticket. */
    private Optional<LongFunction<Runnable>> prepareUsers(KeyspaceRecord keyspace, Head head, boolean endsFormer) {
        AccessRules wanted = source.users(true);
        AccessRules present = read();
        installed = null;
        Sides sides = sidesAfter(head);
        if (!endsFormer && Sides.isCopied(keyspace)) {
            return differ(wanted, present, head) && areTrusted(wanted, sides)
                    ? Optional.of(ticket -> prepare(wanted, head, ticket))
                    : Optional.empty();
        }
        requireChecked(sides);
        if (endsFormer) {
            return Optional.of(ticket -> target.users.prepare(target.name(), wanted, true, ticket));
        }
        // The protection of a keyspace that has yet to open may not have reached all servers, so its users are
        // installed again.
        boolean hasUsers = wanted.getUsersCount() > 0;
        return hasUsers || !resultOf(wanted, present).equals(present)
                ? Optional.of(ticket -> prepareKeeping(wanted, isProtected && !hasUsers, ticket))
                : Optional.empty();
    }

    /** That the mirror checks rights where its source does not is no difference by itself. */
    private static AccessRules resultOf(AccessRules wanted, AccessRules present) {
        return wanted.toBuilder()
                .setEnabled(wanted.getEnabled() || present.getEnabled())
                .build();
    }

    private Runnable prepare(AccessRules wanted, Head head, long ticket) {
        return endsProtection(wanted, head)
                ? target.users.prepare(target.name(), wanted, true, ticket)
                : prepareKeeping(wanted, isProtected, ticket);
    }

    /** Only a change that enables authentication makes the servers with older rules refuse the keyspace. */
    private Runnable prepareKeeping(AccessRules wanted, boolean hasProtection, long ticket) {
        return target.users.prepare(
                target.name(),
                wanted.toBuilder()
                        .setEnabled(wanted.getEnabled() && !hasProtection)
                        .build(),
                false,
                ticket);
    }

    private Sides sidesAfter(Head verified) {
        Sides sides = target.beside(source);
        if (!sides.source().isOpen() || !sides.source().hasIdentityOf(verified)) {
            throw new RingKvException(ErrorCode.UNAVAILABLE, "The source was deleted or replaced meanwhile");
        }
        return sides;
    }

    /** Returns false if the mirror has to keep its users for now, and fails if only the admin can decide. */
    private boolean areTrusted(AccessRules wanted, Sides sides) {
        KeyspaceMirror mirror = sides.target().getMirror();
        if (sides.source().isFenced()) {
            if (mirror.getCheckedUsers() != 0) {
                return false;
            } else if (source.checksRightsWhenFenced()) {
                return true;
            }
            // Another mirror has raised the fence, and may lift it again.
            recordChecked(sides.target(), UNKNOWN_USERS);
            return false;
        }
        requireUnchanged(mirror, wanted);
        return true;
    }

    /** @param digest of the source's users before a fence, or 0 to follow them again */
    void recordChecked(KeyspaceRecord mirror, long digest) {
        target.send(
                mirror.getId(),
                MirrorStep.newBuilder()
                        .setCheckedUsers(MirrorStep.CheckedUsers.newBuilder()
                                .setAttemptId(mirror.getMirror().getAttemptId())
                                .setDigest(digest)));
    }

    /** Fails if the users differ from those that the source had before a fence under which it checked no rights. */
    void requireUnchanged(KeyspaceMirror mirror, AccessRules users) {
        if (mirror.getCheckedUsers() != 0 && mirror.getCheckedUsers() != digestOf(users)) {
            throw unchecked(
                    "Check them, and then run ringkv keyspace promote " + target.name() + " --abort --accept-users");
        }
    }

    private static RingKvException unchecked(String advice) {
        return RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                .sentence("The users of etcd may have been changed while it was fenced and checked no permissions,"
                        + " so the mirror does not take them")
                .advice(advice)
                .build();
    }
}
