package io.ringkv.process.address;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.process.ProcessAddresses;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The addresses at which one process reaches the managers: the registered ones, unless a manager has answered
 * elsewhere. Managers must find each other before they can log a new address, so the shard map alone is not enough.
 *
 * <p>Invariant: a manager that answers at its known address is never looked for at another, so a copy of its data
 * directory cannot take its place.
 *
 * <p>Does no I/O. Thread-safe.
 */
public final class ManagerAddressBook {
    /** Far above the number of members and standbys; former ones are dropped, the oldest first. */
    private static final int FOUND_MAX = 64;

    private final Map<ManagerId, ManagerRecord> registered = new LinkedHashMap<>();
    private final Map<ManagerId, ManagerRecord> found = new LinkedHashMap<>();

    /** Sets the records from the shard map or the manager's log. A changed record replaces what was found before. */
    public synchronized void setRegistered(Collection<ManagerRecord> managers) {
        for (ManagerRecord manager : managers) {
            ManagerRecord before = registered.get(manager.id());
            if (before != null && !isSamePlace(before, manager)) {
                found.remove(manager.id());
            }
        }
        registered.clear();
        managers.forEach(manager -> registered.put(manager.id(), manager));
    }

    /**
     * Takes in how the managers described themselves when all {@linkplain #all known addresses}, and others, were
     * asked.
     *
     * @return the managers that are now known at other addresses than before
     */
    synchronized List<ManagerRecord> learn(List<ManagerRecord> answered) {
        List<ManagerRecord> moved = new ArrayList<>();
        for (ManagerRecord manager : answered) {
            ManagerRecord known = found.getOrDefault(manager.id(), registered.get(manager.id()));
            if (known == null || answered.stream().noneMatch(other -> isSamePlace(other, known))) {
                found.remove(manager.id());
                found.put(manager.id(), manager);
                moved.add(manager);
            }
        }
        while (found.size() > FOUND_MAX) {
            found.remove(found.keySet().iterator().next());
        }
        return moved;
    }

    /** Returns the record with the manager's current addresses. */
    public synchronized ManagerRecord current(ManagerRecord manager) {
        ManagerRecord elsewhere = found.get(manager.id());
        return elsewhere == null ? manager : ProcessAddresses.of(elsewhere).applyTo(manager);
    }

    /** All managers, at their current addresses. */
    public synchronized List<ManagerRecord> all() {
        Map<ManagerId, ManagerRecord> all = new LinkedHashMap<>(registered);
        all.putAll(found);
        return List.copyOf(all.values());
    }

    /** The client addresses worth asking: the current ones, and the registered ones, to which a manager may return. */
    synchronized List<String> clientAddresses() {
        List<String> addresses = new ArrayList<>();
        found.values().forEach(manager -> addresses.add(manager.clientAddress()));
        registered.values().forEach(manager -> addresses.add(manager.clientAddress()));
        return addresses;
    }

    /** Whether both records describe the same manager at the same addresses. */
    public static boolean isSamePlace(ManagerRecord one, ManagerRecord other) {
        return one.id().equals(other.id()) && ProcessAddresses.of(one).equals(ProcessAddresses.of(other));
    }
}
