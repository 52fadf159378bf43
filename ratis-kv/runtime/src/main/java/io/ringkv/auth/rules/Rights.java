package io.ringkv.auth.rules;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.PrefixGrant;
import io.ringkv.rpc.support.KeyspaceRules;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What one user may do. Immutable. */
public final class Rights {
    /** The rights of servers and managers. No user can have this name. */
    public static final Rights MEMBER = new Rights("(member)", Requirement.MEMBER, List.of());

    /** The rights of everybody while authentication is disabled. */
    public static final Rights UNCHECKED = new Rights("", Requirement.MEMBER, List.of());

    public static final String ADMIN_ROLE = KeyspaceRules.ADMIN;

    private final String user;
    private final Requirement highest;
    private final boolean isAdmin;
    private final KeyRanges reads;
    private final KeyRanges writes;
    private final Map<String, Rights> keyspaces;

    Rights(String user, Requirement highest, List<PrefixGrant> all) {
        this(
                user,
                highest,
                all.stream().filter(grant -> grant.getKeyspace().isEmpty()).toList(),
                all.stream()
                        .filter(grant -> !grant.getKeyspace().isEmpty())
                        .collect(Collectors.groupingBy(
                                PrefixGrant::getKeyspace,
                                Collectors.collectingAndThen(
                                        Collectors.toList(), grants -> new Rights(user, highest, grants, Map.of())))));
    }

    private Rights(String user, Requirement highest, List<PrefixGrant> grants, Map<String, Rights> keyspaces) {
        this.keyspaces = keyspaces;
        this.user = user;
        this.highest = highest;
        this.isAdmin = highest != Requirement.USER;
        this.reads = new KeyRanges(grants.stream().filter(PrefixGrant::getRead));
        this.writes = new KeyRanges(grants.stream().filter(PrefixGrant::getWrite));
    }

    /** The same rights for another user. */
    Rights(String user, Rights same) {
        this.user = user;
        this.highest = same.highest;
        this.isAdmin = same.isAdmin;
        this.reads = same.reads;
        this.writes = same.writes;
        this.keyspaces = same.keyspaces;
    }

    /** Empty while authentication is disabled. */
    public String user() {
        return user;
    }

    /** The rights on the keys of a keyspace; null if the user has none there. */
    public @Nullable Rights inKeyspace(String name) {
        return isAdmin ? this : keyspaces.get(name);
    }

    public boolean meets(Requirement requirement) {
        return highest.compareTo(requirement) >= 0;
    }

    public boolean mayRead(byte[] bytes, int offset, int length) {
        return isAdmin || reads.contains(bytes, offset, length);
    }

    public boolean mayWrite(byte[] bytes, int offset, int length) {
        return isAdmin || writes.contains(bytes, offset, length);
    }

    /** Whether every key from {@code start} up to {@code end} may be read; an empty end is unbounded. */
    public boolean mayReadRange(byte[] start, byte[] end) {
        return isAdmin || reads.covers(start, end);
    }

    public boolean mayReadPrefix(byte[] prefix) {
        return mayReadRange(prefix, KeyRanges.after(prefix));
    }

    /** Like {@link #mayReadRange}. */
    public boolean mayWriteRange(byte[] start, byte[] end) {
        return isAdmin || writes.covers(start, end);
    }

    public boolean mayWritePrefix(byte[] prefix) {
        return mayWriteRange(prefix, KeyRanges.after(prefix));
    }

    /** Fails with PERMISSION_DENIED unless the requirement is met. */
    public void require(Requirement requirement, String action) {
        if (!meets(requirement)) {
            throw denied(requirement == Requirement.ADMIN ? "the role admin" : "to be a server or manager", action);
        }
    }

    /** The error for a right that is missing. */
    public RingKvException denied(String needed, String action) {
        return new RingKvException(ErrorCode.PERMISSION_DENIED, "User " + user + " needs " + needed + " for " + action);
    }
}
