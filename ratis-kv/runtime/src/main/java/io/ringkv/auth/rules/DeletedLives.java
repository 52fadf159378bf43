package io.ringkv.auth.rules;

import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceContinuation;
import io.ringkv.rpc.KeyspaceEnd;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.User;
import io.ringkv.rpc.support.KeyspaceRules;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The deleted keyspaces of one name, the latest last. A certificate carries only a name, so it belongs to the first of
 * them that was deleted at or after its issue, or else to the present keyspace. From feature level 8,
 * {@link io.ringkv.rpc.support.UnboundCertificates} asks only whether all are accepted. The managers replay these
 * decisions from their log. Pure.
 *
 * <p>Invariant: a deletion that does not keep the users refuses all certificates up to its time. Only an admin, or a
 * keyspace that continues theirs, has them accepted again. A copy whose original was deleted refuses all later ones,
 * also after it has been deleted and restored.
 */
public record DeletedLives(List<DeletedKeyspace> lives) {
    static final int LIVES_MAX = 8;

    public DeletedLives {
        lives = List.copyOf(lives);
    }

    /** Whether a certificate of this time leads into the present keyspace. */
    public boolean accepts(long issuedMillis) {
        return KeyspaceRules.acceptsCertificate(lives, issuedMillis);
    }

    /** Whether the present keyspace is the copy of one that was deleted elsewhere before this time. */
    public boolean isCopyOfEarlier(long issuedMillis) {
        return lives.stream()
                .anyMatch(life -> KeyspaceRules.hasRemainingCopy(life) && life.getWallMillis() < issuedMillis);
    }

    /** The time of the latest deletion, which each deletion raises; 0 if there was none. */
    public long lastMillis() {
        return lives.isEmpty() ? 0 : lives.get(lives.size() - 1).getWallMillis();
    }

    /** The time of the latest deletion that did not keep the users; 0 if there was none. */
    long usersEndedMillis() {
        return lives.stream()
                .filter(life -> !life.getUsersKept())
                .mapToLong(DeletedKeyspace::getWallMillis)
                .max()
                .orElse(0);
    }

    /** The record of the life that is ending, if there is one. A client before 0.7 leaves one without an id. */
    @Nullable
    DeletedKeyspace recordOf(KeyspaceEnd end) {
        for (DeletedKeyspace life : lives) {
            long id = life.getIdsCount() == 0 ? -1 : life.getIds(0);
            boolean lacksId = id == 0
                    && life.getWallMillis() == lastMillis()
                    && (end.getUsers() == KeyspaceEnd.Users.DELETE_IF_UNRECORDED
                            || end.getUsers() == KeyspaceEnd.Users.KEEP_IF_LEFT);
            if (lacksId || (id != 0 && id == end.getIds(0))) {
                return life;
            }
        }
        return null;
    }

    /** Adds a life, or replaces its record. */
    DeletedLives ended(String name, KeyspaceEnd end, boolean keeps, List<Role> revoked, List<User> members) {
        DeletedKeyspace known = recordOf(end);
        long millis = known != null ? known.getWallMillis() : Math.max(lastMillis() + 1, end.getWallMillis());
        SortedMap<Long, DeletedKeyspace> all = (keeps ? this : changed(life -> life.setAccepted(false))).byTime();
        // The certificates of a keyspace that was continued stay with its successor, so drills use up no records.
        if (known == null && !lives.isEmpty()) {
            DeletedKeyspace last = lives.get(lives.size() - 1);
            if (last.getAccepted()
                    && !last.getUsersKept()
                    && !last.getCopyRemains()
                    && shareAnId(last, end.getIdsList())) {
                all.remove(last.getWallMillis());
            }
        }
        all.put(
                millis,
                DeletedKeyspace.newBuilder()
                        .setName(name)
                        .addAllIds(end.getIdsList())
                        .setWallMillis(millis)
                        .setAccepted(keeps)
                        .setUsersKept(keeps)
                        .addAllRevoked(revoked)
                        .addAllMembers(members)
                        .setWasMirror(end.getWasMirror())
                        .build());
        return bounded(all);
    }

    /** What an admin has decided. A copy keeps its own certificates when those of the other owners are refused. */
    DeletedLives allAccepted(boolean accepted) {
        return changed(life -> accepted
                ? life.setAccepted(true).clearCopyRemains()
                : life.setAccepted(KeyspaceRules.hasRemainingCopy(life.build())));
    }

    private DeletedLives changed(UnaryOperator<DeletedKeyspace.Builder> change) {
        return new DeletedLives(lives.stream()
                .map(life -> change.apply(life.toBuilder()).build())
                .toList());
    }

    /** The grants that the continued lives have lost. */
    List<Role> revokedFrom(KeyspaceContinuation source) {
        return lives.stream()
                .filter(life -> isContinued(life, source))
                .flatMap(life -> life.getRevokedList().stream())
                .toList();
    }

    /** The users of the cluster that have roles of a keyspace, with only those roles. */
    public static List<User> membersOf(String keyspace, Collection<User> users) {
        return withRoles(
                users.stream()
                        .filter(user -> KeyspaceNames.keyspaceOf(user.getName()).isEmpty()),
                role -> KeyspaceNames.keyspaceOf(role).equals(keyspace));
    }

    /** The users of the cluster that have lost roles of the continued lives, with those roles that exist again. */
    List<User> membersFrom(KeyspaceContinuation source, Predicate<String> exists) {
        return withRoles(
                lives.stream()
                        .filter(life -> isContinued(life, source))
                        .flatMap(life -> life.getMembersList().stream()),
                exists);
    }

    private static List<User> withRoles(Stream<User> users, Predicate<String> isWanted) {
        return users.map(user -> User.newBuilder()
                        .setName(user.getName())
                        .addAllRoles(
                                user.getRolesList().stream().filter(isWanted).toList())
                        .build())
                .filter(user -> user.getRolesCount() > 0)
                .toList();
    }

    /**
     * Accepts the continued lives, and treats the source's earlier ones as the source does.
     *
     * @param exists the roles that their members have got back. The others wait for a later continuation
     */
    DeletedLives continued(String name, KeyspaceContinuation source, Predicate<String> exists) {
        SortedMap<Long, DeletedKeyspace> all = byTime();
        all.values().removeIf(own -> isDatedBy(source, own));
        for (DeletedKeyspace life : source.getEarlierList()) {
            DeletedKeyspace own = all.getOrDefault(
                    life.getWallMillis(),
                    life.toBuilder().setName(name).clearRevoked().clearMembers().build());
            all.put(
                    life.getWallMillis(),
                    own.toBuilder()
                            .setAccepted(life.getAccepted())
                            .setCopyRemains(life.getCopyRemains())
                            .build());
        }
        all.replaceAll((millis, life) -> isContinued(life, source)
                ? life.toBuilder()
                        .setAccepted(true)
                        .clearRevoked()
                        .clearMembers()
                        .addAllMembers(withRoles(life.getMembersList().stream(), exists.negate()))
                        .build()
                : life);
        return bounded(all);
    }

    private static boolean isContinued(DeletedKeyspace life, KeyspaceContinuation source) {
        return shareAnId(life, source.getIdsList());
    }

    /**
     * Whether the source knows when a tenant has ended of whom this cluster only had a mirror or a fenced keyspace, has
     * continued a copy, or has kept one side of a forced promotion for longer.
     */
    private static boolean isDatedBy(KeyspaceContinuation source, DeletedKeyspace own) {
        return !isContinued(own, source)
                && source.getEarlierList().stream().noneMatch(life -> life.getWallMillis() == own.getWallMillis())
                && source.getEarlierList().stream()
                        .filter(life -> shareAnId(own, life.getIdsList()))
                        .anyMatch(life -> own.getWasMirror() || own.getAccepted() || hasOutlived(own, life, source));
    }

    /**
     * Whether both sides took writes, and the source has given the name away first. Without its record, the time of the
     * own side falls to whichever life follows, so the source must accept the certificates of that time.
     */
    private static boolean hasOutlived(DeletedKeyspace own, DeletedKeyspace theirs, KeyspaceContinuation source) {
        return !theirs.getWasMirror()
                && theirs.getWallMillis() < own.getWallMillis()
                && KeyspaceRules.acceptsCertificate(source.getEarlierList(), own.getWallMillis());
    }

    private static boolean shareAnId(DeletedKeyspace life, List<Long> ids) {
        return ids.stream().anyMatch(id -> id != 0 && life.getIdsList().contains(id));
    }

    private SortedMap<Long, DeletedKeyspace> byTime() {
        SortedMap<Long, DeletedKeyspace> all = new TreeMap<>();
        lives.forEach(life -> all.put(life.getWallMillis(), life));
        return all;
    }

    /** Joins the oldest lives into one without an id, which no keyspace can continue. */
    private static DeletedLives bounded(SortedMap<Long, DeletedKeyspace> all) {
        List<DeletedKeyspace> kept = new ArrayList<>(all.values());
        while (kept.size() > LIVES_MAX) {
            DeletedKeyspace oldest = kept.remove(0);
            boolean accepted = oldest.getAccepted()
                    && !oldest.getCopyRemains()
                    && kept.get(0).getAccepted();
            kept.set(
                    0,
                    kept.get(0).toBuilder()
                            .clearIds()
                            .clearRevoked()
                            .clearMembers()
                            .setAccepted(accepted)
                            .build());
        }
        return new DeletedLives(kept);
    }
}
