package io.ringkv.auth.rules;

import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.support.KeyspaceRules;
import java.util.regex.Pattern;

/**
 * The names of the users and roles that belong to a keyspace: {@code KEYSPACE/NAME}, where etcd's API knows only the
 * NAME.
 */
public final class KeyspaceNames {
    /** The user that a protected keyspace must have, and the role that manages the keyspace. */
    public static final String ROOT = KeyspaceRules.ROOT;

    /** Kamaji names a tenant's user after a Kubernetes namespace and object. */
    static final int NAME_CHARACTERS_MAX = 320;

    private static final Pattern OF_CLUSTER = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@-]{0,63}");

    private KeyspaceNames() {}

    public static String of(String keyspace, String name) {
        return keyspace + "/" + name;
    }

    public static String rootOf(String keyspace) {
        return of(keyspace, ROOT);
    }

    /** The keyspace that a user or role belongs to; empty for one of the cluster. */
    public static String keyspaceOf(String name) {
        return KeyspaceRules.keyspaceOf(name);
    }

    /** The name without its keyspace. */
    public static String localPart(String name) {
        return name.substring(name.indexOf('/') + 1);
    }

    /** Whether a user, role or token outside all keyspaces may have this name. */
    static boolean isOfCluster(String name) {
        return OF_CLUSTER.matcher(name).matches();
    }

    static boolean isRoot(String name) {
        return isName(name) && localPart(name).equals(ROOT);
    }

    /** Whether a user or role of a keyspace may have this whole name. */
    public static boolean isName(String name) {
        String local = localPart(name);
        return KeyspaceMessages.isName(keyspaceOf(name))
                && !local.isEmpty()
                && local.length() <= NAME_CHARACTERS_MAX
                && local.chars().noneMatch(Character::isISOControl);
    }
}
