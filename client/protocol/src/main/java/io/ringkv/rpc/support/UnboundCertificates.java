package io.ringkv.rpc.support;

import io.ringkv.common.text.ListText;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ConfirmedKeyspace;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.User;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides, from feature level 8, which keyspaces a tenant's certificate opens if it is not bound to a keyspace id. For
 * RingKV's own servers and tools; not API. Pure.
 *
 * <p>Invariant: such a certificate opens a keyspace only if the cluster knows that the name has had no other owner, or
 * an admin has said so. Its date plays no part. The record of a copy shows that it is one from its creation on, and a
 * confirmation fits no other id and no later mirror or fence, so no step has to close a copy.
 */
public final class UnboundCertificates {
    private static final int NAMED_MAX = 20;

    private UnboundCertificates() {}

    /**
     * Whether they open this keyspace.
     *
     * @param lives the deleted keyspaces of its name
     * @param confirmed the confirmation of its name; without fields if there is none
     */
    public static boolean open(List<DeletedKeyspace> lives, ConfirmedKeyspace confirmed, KeyspaceRecord keyspace) {
        return hasOneOwnerHere(lives) && hasNoOwnerElsewhere(confirmed, keyspace);
    }

    /** Like {@link #open(List, ConfirmedKeyspace, KeyspaceRecord)}, by the rules of the keyspace's cluster. */
    public static boolean open(AccessRules rules, KeyspaceRecord keyspace) {
        String name = keyspace.getName();
        return open(KeyspaceRules.deleted(rules, name), KeyspaceRules.confirmed(rules, name), keyspace);
    }

    /** Whether the present keyspace continues all deleted ones of its name, or an admin has accepted them. */
    public static boolean hasOneOwnerHere(List<DeletedKeyspace> lives) {
        return lives.stream().allMatch(life -> life.getAccepted() && !KeyspaceRules.hasRemainingCopy(life));
    }

    /** Whether a keyspace is no copy, or is confirmed. */
    public static boolean hasNoOwnerElsewhere(ConfirmedKeyspace confirmed, KeyspaceRecord keyspace) {
        boolean wasSwitchedTo = !keyspace.hasMirror()
                && keyspace.hasFormerMirror()
                && !keyspace.getFormerMirror().getForced();
        return !isCopy(keyspace)
                || (confirmed.getId() == keyspace.getId()
                        && confirmed.getTag() == tagOf(keyspace)
                        && (wasSwitchedTo || !confirmed.getAfterSwitch()));
    }

    /**
     * Whether a keyspace has the keys of one whose name may have had a later owner of which this cluster knows nothing:
     * it was restored under its name, is or was the mirror of a keyspace of its name, or was fenced by a switch.
     */
    public static boolean isCopy(KeyspaceRecord keyspace) {
        KeyspaceMirror mirror = mirrorOf(keyspace);
        return keyspace.getOriginsCount() > 0
                || mirror.getRestoreRevision() != 0
                || mirror.getSource().getName().equals(keyspace.getName())
                || KeyspaceMirrors.isSealed(keyspace)
                || keyspace.getLiftedFences() > 0;
    }

    /** What confirms a keyspace as it is now. */
    public static ConfirmedKeyspace confirmationOf(KeyspaceRecord keyspace) {
        return ConfirmedKeyspace.newBuilder()
                .setName(keyspace.getName())
                .setId(keyspace.getId())
                .setTag(tagOf(keyspace))
                .build();
    }

    /**
     * A keyspace keeps its id when it is fenced, unfenced or becomes a mirror, but each of these steps has a new tag.
     */
    private static int tagOf(KeyspaceRecord keyspace) {
        return KeyspaceMirrors.isSealed(keyspace)
                ? KeyspaceMirrors.tagOf(
                        KeyspaceMirrors.fencesAmong(keyspace.getAlarmsList()).getLast())
                : mirrorOf(keyspace).getTag() + keyspace.getLiftedFences();
    }

    private static KeyspaceMirror mirrorOf(KeyspaceRecord keyspace) {
        return keyspace.hasMirror() ? keyspace.getMirror() : keyspace.getFormerMirror();
    }

    /**
     * Whether a user is bound to a keyspace and is no admin, so that its certificate is that of one owner of the name.
     */
    public static boolean isTenant(User user) {
        return !user.getKeyspace().isEmpty() && !user.getRolesList().contains(KeyspaceRules.ADMIN);
    }

    /**
     * Names those of the keyspaces that refuse them and have a user who can sign in by certificate, and the commands
     * that open them. Empty if there is none.
     */
    public static Optional<String> notice(AccessRules rules, Collection<KeyspaceRecord> keyspaces) {
        Set<String> withUsers = rules.getUsersList().stream()
                .filter(user -> user.getCertificate() && isTenant(user))
                .map(User::getKeyspace)
                .collect(Collectors.toSet());
        Map<String, AccessRules> parts = KeyspaceRules.parts(rules);
        List<String> names = keyspaces.stream()
                .filter(keyspace -> keyspace.getState() == KeyspaceRecord.State.OPEN)
                .filter(keyspace -> withUsers.contains(keyspace.getName()))
                .filter(keyspace ->
                        !open(parts.getOrDefault(keyspace.getName(), AccessRules.getDefaultInstance()), keyspace))
                .map(KeyspaceRecord::getName)
                .sorted()
                .toList();
        return names.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "These keyspaces refuse client certificates without a keyspace id, because their names may"
                                + " have had other owners: " + ListText.firstOf(names, NAMED_MAX)
                                + ". To let their clients in, "
                                + remedy(names.size() == 1 ? names.getFirst() : "NAME") + ".");
    }

    /** The commands that open a keyspace, as the end of a sentence. */
    public static String remedy(String keyspace) {
        return "issue certificates with ringkv tls issue --keyspace-id, or admit those of all owners of the name with"
                + " ringkv keyspace accept-certificates " + keyspace;
    }
}
