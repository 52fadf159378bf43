package io.ringkv.manager.membership.roster;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The members and standbys of a cluster's manager group. Immutable.
 *
 * @param members voters of the manager group, by id, as of the last committed configuration recorded in the replicated
 *     state
 * @param standbys managers that are ready to become members, in the order in which they registered
 * @param wanted the target number of members: as bootstrapped, or as changed by operators since
 * @param changes number of the last change that was begun; 0 before the first
 * @param change what is in progress, or null
 * @param dismissed the managers most recently removed by operators, oldest first; they cannot return as standbys
 */
public record ManagerRoster(
        List<ManagerRecord> members,
        List<ManagerRecord> standbys,
        int wanted,
        long changes,
        @Nullable ManagerChange change,
        List<ManagerId> dismissed) {

    /** Most members a group may have: each makes every decision wait for more of them. */
    public static final int MEMBERS_MAX = 7;

    /** Most managers that may stand by. */
    public static final int STANDBYS_MAX = 16;

    private static final int DISMISSED_KEPT = 64;

    /** Before the cluster exists. */
    public static final ManagerRoster NONE = new ManagerRoster(List.of(), List.of(), 0, 0, null, List.of());

    /** @throws IllegalArgumentException if a manager is listed twice, or a number is negative */
    public ManagerRoster {
        members =
                members.stream().sorted(Comparator.comparing(ManagerRecord::id)).toList();
        standbys = List.copyOf(standbys);
        dismissed = List.copyOf(dismissed);
        long distinct = Stream.concat(members.stream(), standbys.stream())
                .map(ManagerRecord::id)
                .distinct()
                .count();
        if (distinct != members.size() + standbys.size() || wanted < 0 || changes < 0) {
            throw new IllegalArgumentException("managers: " + members + ", standbys " + standbys + ", wanted " + wanted
                    + ", changes " + changes + " (expected: each once, numbers 0 or more)");
        }
    }

    /** The managers of a new cluster. */
    public static ManagerRoster initial(List<ManagerRecord> members) {
        return new ManagerRoster(members, List.of(), members.size(), 0, null, List.of());
    }

    /** Raises the target number of members. */
    public ManagerRoster wantingAtLeast(int count) {
        return new ManagerRoster(members, standbys, Math.max(wanted, count), changes, change, dismissed);
    }

    /** Ids of the members. */
    public Set<ManagerId> memberIds() {
        return members.stream().map(ManagerRecord::id).collect(Collectors.toCollection(TreeSet::new));
    }

    /** The member of this id, or null. */
    public @Nullable ManagerRecord member(ManagerId id) {
        return find(members, id);
    }

    /** The standby of this id, or null. */
    public @Nullable ManagerRecord standby(ManagerId id) {
        return find(standbys, id);
    }

    /** The member or standby of this id, or null. */
    public @Nullable ManagerRecord manager(ManagerId id) {
        ManagerRecord member = member(id);
        return member == null ? standby(id) : member;
    }

    private static @Nullable ManagerRecord find(List<ManagerRecord> records, ManagerId id) {
        return records.stream()
                .filter(record -> record.id().equals(id))
                .findFirst()
                .orElse(null);
    }

    /** Whether a change about this manager is in progress. */
    public boolean isChanging(ManagerId id) {
        return change != null && change.manager().id().equals(id);
    }

    /** Whether a member or standby other than this one has the label. */
    public boolean isLabelTaken(String label, ManagerId except) {
        return Stream.concat(members.stream(), standbys.stream())
                .anyMatch(record -> record.label().equals(label) && !record.id().equals(except));
    }

    /** Replaces the record of a member. */
    public ManagerRoster withMember(ManagerRecord member) {
        List<ManagerRecord> all = new ArrayList<>(without(members, member.id()));
        all.add(member);
        return new ManagerRoster(all, standbys, wanted, changes, change, dismissed);
    }

    /** Adds or updates a standby, replacing any other standby at the same address. */
    public ManagerRoster withStandby(ManagerRecord standby) {
        List<ManagerRecord> others = new ArrayList<>(standbys);
        others.removeIf(record ->
                record.id().equals(standby.id()) || record.clientAddress().equals(standby.clientAddress()));
        others.add(standby);
        return new ManagerRoster(members, others, wanted, changes, change, dismissed);
    }

    /** Without a standby that an operator sent away. */
    public ManagerRoster withoutStandby(ManagerId id) {
        return new ManagerRoster(members, without(standbys, id), wanted, changes, change, alsoDismissed(id));
    }

    private static List<ManagerRecord> without(List<ManagerRecord> records, ManagerId id) {
        return records.stream().filter(record -> !record.id().equals(id)).toList();
    }

    private List<ManagerId> alsoDismissed(ManagerId id) {
        List<ManagerId> all = new ArrayList<>(dismissed);
        all.remove(id);
        all.add(id);
        return all.subList(Math.max(0, all.size() - DISMISSED_KEPT), all.size());
    }

    /** After a change has reached this phase. */
    public ManagerRoster after(ManagerChange reached, ChangePhase phase) {
        return switch (phase) {
            case BEGUN, UNDOING ->
                new ManagerRoster(members, standbys, wanted, Math.max(changes, reached.number()), reached, dismissed);
            case FAILED -> new ManagerRoster(members, standbys, wanted, changes, null, dismissed);
            case DONE -> done(reached);
        };
    }

    private ManagerRoster done(ManagerChange reached) {
        ManagerId id = reached.manager().id();
        List<ManagerRecord> left = new ArrayList<>(without(members, id));
        if (reached.addition()) {
            left.add(reached.manager());
        }
        return new ManagerRoster(
                left,
                without(standbys, id),
                reached.isOperators() ? wantedAfter(reached, left.size()) : wanted,
                changes,
                null,
                !reached.addition() && reached.isOperators() ? alsoDismissed(id) : dismissed);
    }

    /** An operator's change moves the target by one; the current count may be lower because members have failed. */
    private int wantedAfter(ManagerChange reached, int left) {
        return Math.max(left, reached.addition() ? wanted : wanted - 1);
    }

    /**
     * Whether a manager that has a log of the group, and was last prepared for this change, is certainly no longer a
     * member. This stays true in every later state until a change with a higher number adds it again, so a stale state
     * can never dismiss a manager that was added later.
     *
     * @param preparedBy number of the last change for which the manager was prepared; 0 for an initial member
     */
    public boolean isGone(ManagerId id, long preparedBy) {
        return preparedBy <= changes && manager(id) == null && !isChanging(id);
    }
}
