package io.ringkv.client.keyspace;

import com.google.common.collect.Lists;
import io.ringkv.client.ClusterAdmin;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessQuestion;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ConfirmedKeyspace;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceContinuation;
import io.ringkv.rpc.KeyspaceEnd;
import io.ringkv.rpc.KeyspaceLineage;
import io.ringkv.rpc.KeyspaceLineage.Origin;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.Lineages;
import io.ringkv.rpc.support.UnboundCertificates;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Tells the managers when a keyspace has ended, and when another continues it. The methods block, and each is safe to
 * repeat. For RingKV's own servers and tools; not API.
 */
public final class KeyspaceLives {
    private final ClusterAdmin managers;
    private final KeyspaceCalls keyspace;

    public KeyspaceLives(ClusterAdmin managers, KeyspaceCalls keyspace) {
        this.managers = managers;
        this.keyspace = keyspace;
    }

    /** The id of a keyspace, and then those of the keyspaces that it continues. Empty if the name was never used. */
    public static List<Long> idsOf(KeyspaceRecord life) {
        if (life.getId() == 0) {
            return List.of();
        }
        // Below feature level 7, a mirror has recorded the id of a RingKV source without a lineage.
        KeyspaceMirror.Source source = KeyspaceMirrors.sourceOf(life);
        boolean isKeyspace = !source.getName().isEmpty() && source.getHistory() != 0;
        return Stream.of(
                        List.of(life.getId()),
                        idsOf(Lineages.ofState(life)),
                        isKeyspace ? List.of(source.getHistory()) : List.<Long>of())
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    /**
     * The {@linkplain #idsOf ids} of a keyspace, and then those of the deleted ones that have left it their users and
     * grants.
     *
     * @param earlier the deleted keyspaces of its name, the latest last
     */
    public static List<Long> idsWithKept(KeyspaceRecord life, List<DeletedKeyspace> earlier) {
        Stream<Long> kept = IntStream.rangeClosed(1, earlier.size())
                .mapToObj(back -> earlier.get(earlier.size() - back))
                .takeWhile(each -> each.getUsersKept() && each.getAccepted())
                .flatMap(each -> each.getIdsList().stream().limit(1));
        return Stream.concat(idsOf(life).stream(), kept).distinct().toList();
    }

    /** The ids of the keyspaces in a lineage. It leaves out that of an etcd, which unrelated ones may share. */
    public static List<Long> idsOf(KeyspaceLineage lineage) {
        return Stream.concat(
                        lineage.hasEpoch() ? Stream.of(lineage.getId()) : Stream.empty(),
                        lineage.getOriginsList().stream()
                                .filter(Origin::hasEpoch)
                                .map(Origin::getId))
                .distinct()
                .toList();
    }

    /** Ends the access to a keyspace. It must be deleted first, because this also ends its protection. */
    public void end(KeyspaceRecord deleted, KeyspaceEnd.Users users) {
        long accessVersion = recordEnd(deleted, users);
        shutOutEarlierRules(deleted.getId(), accessVersion);
    }

    /** Returns a version of the access rules that includes the end. */
    private long recordEnd(KeyspaceRecord life, KeyspaceEnd.Users users) {
        return change(AccessChange.newBuilder().setEndKeyspace(endOf(life, users)))
                .getAccessVersion();
    }

    /** What the managers record of a keyspace that has ended. */
    public static KeyspaceEnd endOf(KeyspaceRecord life, KeyspaceEnd.Users users) {
        return KeyspaceEnd.newBuilder()
                .addAllIds(idsOf(life))
                .setUsers(users)
                .setWasMirror(life.hasMirror() || KeyspaceMirrors.isFenced(life))
                .build();
    }

    /** Ends the access to an empty or deleted keyspace whose place a load has taken. The load must still be closed. */
    public void endReplaced(KeyspaceRecord former) {
        long accessVersion = recordEnd(former, KeyspaceEnd.Users.DELETE_ONCE);
        shutOutEarlierRules(Futures.await(keyspace.describe()).getId(), accessVersion);
    }

    private void shutOutEarlierRules(long id, long version) {
        if (id == 0) {
            return;
        }
        try {
            Futures.await(keyspace.requireAccessVersion(id, version));
        } catch (RingKvException e) {
            // If the name has a new keyspace, the client that created it has already taken this step.
            if (e.code() != ErrorCode.KEYSPACE_NOT_FOUND) {
                throw e;
            }
        }
    }

    /**
     * Like {@link #end}, if the record is that of a deleted keyspace. Its deletion may have been interrupted, or have
     * happened below feature level 7.
     *
     * @param warnings is told if that has left users to the next keyspace, or has revoked grants
     */
    public void endIfDeleted(KeyspaceRecord former, KeyspaceEnd.Users users, Consumer<String> warnings) {
        if (former.getState() != KeyspaceRecord.State.DELETED || former.getId() == 0) {
            return;
        }
        List<DeletedKeyspace> before = deleted();
        end(former, users);
        List<DeletedKeyspace> after = deleted();
        if (!after.isEmpty() && !after.equals(before)) {
            warnOf(after.getLast(), warnings);
        }
    }

    private static void warnOf(DeletedKeyspace life, Consumer<String> warnings) {
        if (life.getUsersKept()) {
            warnings.accept("The former keyspace " + life.getName() + " has left users or roles. They stay, with their"
                    + " grants and certificates. If the name goes to another owner, delete the keyspace again.");
        } else if (life.getRevokedCount() > 0) {
            warnings.accept("These roles have lost their grants in keyspace " + life.getName()
                    + ", which may have been meant for the former keyspace of that name: "
                    + life.getRevokedList().stream().map(Role::getName).collect(Collectors.joining(", "))
                    + ". Give those that are needed again with ringkv role grant.");
        }
    }

    /**
     * Lets a restored keyspace continue the saved one of the same name: it gets that one's certificates back, and the
     * cluster's roles get the grants that they had in it.
     *
     * @param ids the {@linkplain #idsOf ids} of the saved keyspace
     * @param backup the rules that were saved with it
     */
    public void resume(List<Long> ids, AccessRules backup) {
        List<DeletedKeyspace> saved = KeyspaceRules.deleted(backup, keyspace.name());
        KeyspaceContinuation.Builder source =
                KeyspaceContinuation.newBuilder().addAllIds(ids).addAllEarlier(afterRestore(deleted(), saved, ids));
        change(AccessChange.newBuilder().setContinueKeyspace(source));
    }

    /**
     * The earlier lives that a restore reports. The managers take them as the present state of a mirror's source, but a
     * backup is older than the cluster. So each refusal of the cluster is among them, except that the restored
     * keyspace's owner gets back what the keyspace's deletion has ended.
     */
    static List<DeletedKeyspace> afterRestore(
            List<DeletedKeyspace> present, List<DeletedKeyspace> saved, List<Long> ids) {
        SortedMap<Long, DeletedKeyspace> lives = new TreeMap<>();
        present.stream()
                .filter(life -> !life.getAccepted() || life.getCopyRemains())
                .forEach(life -> lives.put(life.getWallMillis(), life));
        boolean hasEnded = indexOfEnd(present, ids) >= 0;
        Set<Long> ofOwner = new HashSet<>(ids);
        boolean isNextOwners = true;
        for (DeletedKeyspace life : Lists.reverse(saved)) {
            // The record of a copy refuses later certificates only while it is accepted.
            boolean isCopied = KeyspaceRules.hasRemainingCopy(life);
            boolean isContinued = !Collections.disjoint(life.getIdsList(), ofOwner);
            boolean isOwners = isCopied || isContinued || (isNextOwners && life.getUsersKept() && life.getAccepted());
            if (isOwners) {
                ofOwner.addAll(life.getIdsList());
            }
            isNextOwners = isOwners;
            long millis = life.getWallMillis();
            boolean mayReturn = isCopied || (isOwners && hasEnded) || KeyspaceRules.acceptsCertificate(present, millis);
            lives.put(
                    millis, mayReturn ? life : life.toBuilder().clearAccepted().build());
        }
        return List.copyOf(lives.values());
    }

    /** Whether the certificates of any deleted keyspace of the name are refused. */
    public boolean refusesCertificates() {
        return !deleted().stream().allMatch(DeletedKeyspace::getAccepted);
    }

    /**
     * Whether the present keyspace may have another owner than the source of a load. That holds if the source was
     * deleted here, or if the name has changed hands and an unrelated keyspace has users. A deleted keyspace has an
     * owner only if its users were kept.
     *
     * @param sourceIds empty if the source had another name, or does not record its {@linkplain #idsOf ids}
     */
    public boolean mayHaveOtherOwner(KeyspaceRecord present, List<Long> sourceIds) {
        if (present.getState() == KeyspaceRecord.State.DELETED) {
            return keepsLaterOwner(sourceIds);
        }
        return mayHaveOtherOwner(rules(), present, sourceIds);
    }

    private boolean mayHaveOtherOwner(AccessRules rules, KeyspaceRecord present, List<Long> sourceIds) {
        List<DeletedKeyspace> lives = KeyspaceRules.deleted(rules, keyspace.name());
        return indexOfEnd(lives, sourceIds) >= 0
                || (!lives.stream().allMatch(DeletedKeyspace::getAccepted)
                        && Collections.disjoint(idsOf(present), sourceIds)
                        && hasUsers(rules));
    }

    private boolean hasUsers(AccessRules rules) {
        return KeyspaceRules.of(rules, keyspace.name()).getUsersCount() > 0;
    }

    /**
     * Throws {@code KEYSPACE_EXISTS} if a restore that leaves the users as they are would take the place of a keyspace
     * that {@linkplain #mayHaveOtherOwner(KeyspaceRecord, List) may have another owner}. Both owners would then have
     * access.
     */
    public void requireSameOwner(KeyspaceRecord present, List<Long> sourceIds) {
        if (present.getState() == KeyspaceRecord.State.DELETED || sourceIds.isEmpty()) {
            return;
        }
        AccessRules rules = rules();
        // An interrupted restore leaves this. Any users or grants may be those of a keyspace that it has replaced.
        boolean isUnusedCopy = !Collections.disjoint(idsOf(present), sourceIds)
                && !hasUsers(rules)
                && KeyspaceRules.rolesInto(rules, keyspace.name()).isEmpty();
        List<DeletedKeyspace> lives = KeyspaceRules.deleted(rules, keyspace.name());
        // As after --keep-users or accept-certificates.
        boolean isHandedOver = indexOfEnd(lives, sourceIds) < 0
                && lives.stream().anyMatch(life -> !Collections.disjoint(life.getIdsList(), sourceIds));
        if (!isUnusedCopy && !isHandedOver && mayHaveOtherOwner(rules, present, sourceIds)) {
            throw RingKvException.builder(ErrorCode.KEYSPACE_EXISTS)
                    .sentence("The name " + keyspace.name() + " has been used again, so its keyspace may have"
                            + " another owner than the one in the backup, who could then read the restored keys")
                    .advice(
                            "Restore it under another name, or run ringkv keyspace delete " + keyspace.name()
                                    + " first. If the owner is the same, delete it with --keep-users, and restore with --same-owner")
                    .build();
        }
    }

    /** Whether the access to the source of a load has ended here, and an unrelated keyspace has left its users. */
    public boolean keepsLaterOwner(List<Long> sourceIds) {
        return keepsLaterOwner(deleted(), sourceIds);
    }

    static boolean keepsLaterOwner(List<DeletedKeyspace> lives, List<Long> ids) {
        for (int at = lives.size() - 1; at >= 0 && lives.get(at).getUsersKept(); at--) {
            if (Collections.disjoint(lives.get(at).getIdsList(), ids)) {
                return indexOfEnd(lives.subList(0, at), ids) >= 0;
            }
        }
        return false;
    }

    /**
     * The ids that the keyspace in a backup of this time may have had, if the backup records none: those of the
     * keyspaces whose access has ended since. They are a reason to refuse a restore or to end a later owner's access,
     * but give no access back.
     */
    public List<Long> idsEndedSince(Instant backup) {
        return idsEndedSince(deleted(), backup);
    }

    static List<Long> idsEndedSince(List<DeletedKeyspace> lives, Instant backup) {
        return lives.stream()
                .filter(life -> life.getWallMillis() >= backup.toEpochMilli() && !life.getAccepted())
                .flatMap(life -> life.getIdsList().stream().limit(1))
                .toList();
    }

    /**
     * What the cluster of a copy has to know if the keyspace with these ids has ended among the lives of its source:
     * its lives, which remain in the copy, and those between them. Otherwise it is empty.
     */
    public static List<DeletedKeyspace> ofRemainingCopy(List<DeletedKeyspace> source, List<Long> ids) {
        int end = indexOfEnd(source, ids);
        return IntStream.rangeClosed(0, end)
                .dropWhile(at -> Collections.disjoint(source.get(at).getIdsList(), ids))
                .mapToObj(at -> source.get(at).toBuilder()
                        .setAccepted(!Collections.disjoint(source.get(at).getIdsList(), ids))
                        .setCopyRemains(at == end)
                        .build())
                .toList();
    }

    /** Returns -1 unless the last life with one of the ids has lost its access. */
    private static int indexOfEnd(List<DeletedKeyspace> lives, List<Long> ids) {
        int last = IntStream.range(0, lives.size())
                .filter(at -> !Collections.disjoint(lives.get(at).getIdsList(), ids))
                .max()
                .orElse(-1);
        return last >= 0 && lives.get(last).getAccepted() ? -1 : last;
    }

    /** Accepts or refuses the certificates of all deleted keyspaces of the name. */
    public void acceptCertificates(boolean accepts) {
        change(AccessChange.newBuilder().setAcceptCertificates(accepts));
    }

    /** Whether certificates without an id open this keyspace of the name at feature level 8. */
    public boolean admitsUnboundCertificates(KeyspaceRecord present) {
        return UnboundCertificates.open(rules(), present);
    }

    /** Replaces the confirmation of the name; one without fields removes it. Needs feature level 8. */
    public void confirm(ConfirmedKeyspace confirmation) {
        change(AccessChange.newBuilder().setConfirmKeyspace(confirmation));
    }

    /**
     * Confirms a restored keyspace if this cluster knows that its name has had no owner elsewhere. Needs feature level
     * 8.
     *
     * @param former the record whose place it has taken
     * @param saved the lineage in a backup that this cluster has made
     */
    public void confirmRestored(KeyspaceRecord former, KeyspaceLineage saved) {
        KeyspaceRecord restored = Futures.await(keyspace.describe());
        if (UnboundCertificates.isCopy(restored)
                && !restored.hasMirror()
                && !KeyspaceMirrors.isFenced(restored)
                && hasStayedHere(rules(), former, saved)) {
            confirm(UnboundCertificates.confirmationOf(restored));
        }
    }

    /**
     * A deleted keyspace leaves its record and its confirmation, which are later than the backup and so decide. If an
     * unrelated keyspace has come between, only an original that was never fenced counts.
     */
    private static boolean hasStayedHere(AccessRules rules, KeyspaceRecord former, KeyspaceLineage saved) {
        String name = former.getName();
        if (!Collections.disjoint(idsOf(former), idsOf(saved))) {
            return UnboundCertificates.hasNoOwnerElsewhere(KeyspaceRules.confirmed(rules, name), former);
        }
        return saved.hasEpoch()
                && saved.getOriginsCount() == 0
                && !UnboundCertificates.isCopy(former)
                && KeyspaceRules.deleted(rules, name).stream().noneMatch(DeletedKeyspace::getWasMirror);
    }

    /** The deleted keyspaces of the name, the latest last. */
    public List<DeletedKeyspace> deleted() {
        return KeyspaceRules.deleted(rules(), keyspace.name());
    }

    private AccessRules rules() {
        Question question = Question.newBuilder()
                .setAccess(AccessQuestion.newBuilder().setKeyspace(keyspace.name()))
                .build();
        return Futures.await(managers.ask(question, keyspace.timeout()))
                .getAccess()
                .getRules();
    }

    private ChangeReply change(AccessChange.Builder change) {
        return Futures.await(managers.change(
                ChangeRequest.newBuilder()
                        .setChangeAccess(change.setName(keyspace.name()))
                        .build(),
                keyspace.timeout()));
    }
}
