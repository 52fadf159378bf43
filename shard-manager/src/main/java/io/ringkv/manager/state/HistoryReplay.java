package io.ringkv.manager.state;

import com.google.common.collect.LinkedHashMultiset;
import com.google.common.collect.Multiset;
import io.ringkv.auth.rules.KeyspaceNames;
import io.ringkv.auth.rules.Policy;
import io.ringkv.common.Feature;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.state.ClusterState.History;
import io.ringkv.rpc.AccessChange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reconstructs earlier states from the events of a {@link History}. Pure. */
public final class HistoryReplay {
    private HistoryReplay() {}

    /**
     * Adds events to a history, and folds those that it no longer keeps into its base.
     *
     * @param level of the state after these events
     */
    public static History append(History history, List<ManagerEvent> further, int level) {
        List<ManagerEvent> all = new ArrayList<>(history.events());
        all.addAll(further);
        long total = history.total() + further.size();
        if (!Feature.TENANT_EVENTS.isActive(level)) {
            int from = Math.max(0, all.size() - History.KEPT);
            return new History(
                    total,
                    all.subList(from, all.size()),
                    from == 0 ? history.base() : replay(baseOf(history), all.subList(0, from)));
        }
        List<ManagerEvent> ofCluster =
                all.stream().filter(event -> keyspaceOf(event).isEmpty()).toList();
        List<ManagerEvent> forgotten = ofCluster.subList(0, Math.max(0, ofCluster.size() - History.KEPT));
        all.removeAll(forgotten);
        for (int ofTenants = all.size() - ofCluster.size() + forgotten.size();
                ofTenants > History.KEPT_OF_TENANTS;
                ofTenants--) {
            all.remove(oldestOfBusiestKeyspace(all));
        }
        return new History(total, all, forgotten.isEmpty() ? history.base() : replayWithoutAccess(history, forgotten));
    }

    /** The keyspace whose own users could have caused the event; empty if there is none. */
    private static String keyspaceOf(ManagerEvent event) {
        AccessChange change = event.getAccessChanged().getChange();
        return change.hasSetProtected() ? change.getName() : KeyspaceNames.keyspaceOf(change.getName());
    }

    /** The position of the oldest event of those keyspaces that have the most. */
    private static int oldestOfBusiestKeyspace(List<ManagerEvent> events) {
        List<String> owners = events.stream().map(HistoryReplay::keyspaceOf).toList();
        Multiset<String> counts = LinkedHashMultiset.create(owners);
        counts.setCount("", 0);
        return owners.indexOf(Collections.max(counts.elementSet(), Comparator.comparingInt(counts::count)));
    }

    /**
     * The last state that had a ring epoch, without a history or access rules; null if that epoch is no longer kept or
     * has not come yet.
     */
    public static @Nullable ClusterState at(History history, long ringEpoch) {
        List<ManagerEvent> events = history.events();
        boolean isKept = ringEpoch >= history.oldestRingEpoch()
                && !events.isEmpty()
                && ringEpoch <= events.get(events.size() - 1).getRingEpoch();
        return isKept
                ? replayWithoutAccess(
                        history,
                        events.stream()
                                .filter(event -> event.getRingEpoch() <= ringEpoch)
                                .toList())
                : null;
    }

    private static ClusterState baseOf(History history) {
        return Objects.requireNonNullElse(history.base(), ClusterState.EMPTY);
    }

    /** The changes of the access rules may have gaps, so they cannot be applied again. No shard map depends on them. */
    private static ClusterState replayWithoutAccess(History history, List<ManagerEvent> events) {
        return replay(
                baseOf(history).withAccess(Policy.NONE),
                events.stream().filter(event -> !event.hasAccessChanged()).toList());
    }

    private static ClusterState replay(ClusterState base, List<ManagerEvent> events) {
        ClusterState state = base;
        for (ManagerEvent event : events) {
            state = ClusterEvent.of(event).foldInto(state).withHistory(event.getRingEpoch(), History.EMPTY);
        }
        return state;
    }
}
