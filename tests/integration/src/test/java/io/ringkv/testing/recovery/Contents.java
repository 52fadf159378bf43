package io.ringkv.testing.recovery;

import com.google.common.collect.Sets;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.KeyValue;
import io.ringkv.client.LeaseId;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspacePager;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.User;
import io.ringkv.support.archive.PointChoice;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * All that a cluster stores, in a form that can be compared: as the model expects it, or as it was read.
 *
 * @param keyspaces for each name, its entries {@code key K}, {@code lease ID}, {@code user NAME}, {@code role NAME},
 *     {@code grant ROLE}, {@link #STATE} and {@link #ALARM}
 * @param users the users and roles of the cluster
 */
record Contents(
        SortedMap<String, Value> keys,
        SortedMap<String, SortedMap<String, String>> keyspaces,
        SortedSet<String> users) {
    /** {@link #MIRROR} or FENCED; absent for any other keyspace. */
    static final String STATE = "state";

    static final String MIRROR = "MIRROR";
    static final String ALARM = "alarm";

    /** The value of a grant whose role belongs to the cluster. */
    static final String OF_CLUSTER = "of the cluster";

    /** @param ttlMinutes what is left; 0 for no TTL */
    record Value(String text, int ttlMinutes, @Nullable LeaseId lease) {
        Value withTtl(int minutes) {
            return new Value(text, minutes, lease);
        }

        @Override
        public String toString() {
            return (text.length() > 20 ? text.substring(0, 20) + "..." : text)
                    + (ttlMinutes == 0 ? "" : " for " + ttlMinutes + "m")
                    + (lease == null ? "" : " with lease " + lease);
        }
    }

    static Contents empty() {
        return new Contents(new TreeMap<>(), new TreeMap<>(), new TreeSet<>());
    }

    static Contents of(RingKvClient client) {
        Contents read = empty();
        try (Scan scan = client.blocking().scan(ScanRequest.all().withTimeout(Site.PATIENCE))) {
            for (KeyValue entry : scan) {
                Optional<KeyExpiry> expiry = scan.expiry();
                LeaseId lease = expiry.flatMap(KeyExpiry::lease).orElse(null);
                int ttl = lease != null
                        ? 0
                        : expiry.flatMap(KeyExpiry::remaining)
                                .map(Model::toTtlMinutes)
                                .orElse(0);
                read.keys.put(entry.key().toUtf8(), new Value(entry.value().toUtf8(), ttl, lease));
            }
        }
        Shards shards = Shards.of(client);
        for (KeyspaceRecord keyspace : KeyspaceCopy.list(shards, Site.PATIENCE)) {
            if (keyspace.getState() != KeyspaceRecord.State.DELETED) {
                Consumer<Entry> entries =
                        read.addKeyspace(keyspace.getName(), keyspace.hasMirror(), keyspace.getAlarmsList());
                KeyspacePager.ofContent(shards.keyspace(keyspace.getName(), Site.PATIENCE)::read, keyspace.getId(), 0)
                        .forEach(pages -> pages.forEach(
                                        page -> page.getEntriesList().forEach(entries))
                                .join());
            }
        }
        read.addUsers(shards.users(Site.PATIENCE));
        return read;
    }

    /** Reads a backup, or the newest point of an archive, as a restore does. Native keys with a lease are left out. */
    static Contents of(Path directory) {
        Backup backup =
                new PointChoice(null, "", 0).check(directory, SortedSpool.Disk.temporary(Map.of()), Progress.NONE);
        try {
            Contents read = empty();
            backup.read(backup.manifest().shards(), entry -> {
                int ttl = entry.getExpiresAt() == 0 ? 0 : Model.toTtlMinutes(Duration.ofMillis(entry.getExpiresAt()));
                if (entry.getLease().isEmpty()) {
                    read.keys.put(
                            entry.getKey().toStringUtf8(),
                            new Value(entry.getValue().toStringUtf8(), ttl, null));
                }
            });
            backup.manifest()
                    .keyspaces()
                    .forEach(file -> backup.read(
                            List.of(file),
                            read.addKeyspace(
                                    file.name(),
                                    file.saved().hasMirror(),
                                    file.saved().getAlarmsList())));
            read.addUsers(backup.users());
            return read;
        } finally {
            backup.release();
        }
    }

    private Consumer<Entry> addKeyspace(String name, boolean isMirror, List<KeyspaceAlarm> alarms) {
        SortedMap<String, String> entries = new TreeMap<>();
        keyspaces.put(name, entries);
        if (isMirror) {
            entries.put(STATE, MIRROR);
        }
        for (KeyspaceAlarm alarm : alarms) {
            entries.put(alarm.getCorrupt() ? STATE : ALARM, alarm.getCorrupt() ? "FENCED" : "");
        }
        return entry -> {
            long lease = KeyspaceMessages.leaseId(entry.getLease());
            if (entry.getKey().isEmpty()) {
                entries.put("lease " + lease, "");
            } else {
                entries.put(
                        "key " + entry.getKey().toStringUtf8(), entry.getValue().toStringUtf8() + "@" + lease);
            }
        };
    }

    private void addUsers(AccessRules rules) {
        for (User user : rules.getUsersList()) {
            addAccess(
                    "user",
                    user.getName(),
                    user.getRolesList().stream().map(Contents::ownName).collect(Collectors.joining(",")));
        }
        for (Role role : rules.getRolesList()) {
            addAccess("role", role.getName(), "");
            role.getGrantsList()
                    .forEach(grant -> addAccess(
                            "grant",
                            grant.getKeyspace() + "/" + ownName(role.getName()),
                            role.getName().contains("/") ? "" : OF_CLUSTER));
        }
    }

    private static String ownName(String name) {
        return name.substring(name.indexOf('/') + 1);
    }

    /** @param name begins with that of its keyspace and a slash, if it belongs to one */
    void addAccess(String kind, String name, String value) {
        int slash = name.indexOf('/');
        SortedMap<String, String> keyspace = slash < 0 ? null : keyspaces.get(name.substring(0, slash));
        if (keyspace == null) {
            users.add(kind + " " + name);
        } else {
            keyspace.put(kind + " " + ownName(name), value);
        }
    }

    /** Whether an entry of a keyspace is a key or a lease. */
    static boolean isData(String entry) {
        return entry.startsWith("key ") || entry.startsWith("lease ");
    }

    static boolean isAccess(String entry) {
        return !isData(entry) && !entry.equals(STATE) && !entry.equals(ALARM);
    }

    static boolean takesWrites(Map<String, String> keyspace) {
        return !keyspace.containsKey(STATE) && !keyspace.containsKey(ALARM);
    }

    Contents copy() {
        Contents copy = new Contents(new TreeMap<>(keys), new TreeMap<>(), new TreeSet<>(users));
        keyspaces.forEach((name, entries) -> copy.keyspaces.put(name, new TreeMap<>(entries)));
        return copy;
    }

    /** What a new cluster gets: the holders of native leases belong to the old one. */
    Contents withoutLeasedKeys() {
        Contents copy = copy();
        copy.keys.values().removeIf(value -> value.lease != null);
        return copy;
    }

    List<String> keysUnder(String prefix) {
        return keys.keySet().stream().filter(key -> key.startsWith(prefix)).toList();
    }

    /** Describes how the contents that were found differ from these. Empty if they do not. */
    String differenceTo(Contents found) {
        Map<String, Object> expected = flat();
        Map<String, Object> actual = found.flat();
        return Sets.union(expected.keySet(), actual.keySet()).stream()
                .filter(name -> !Objects.equals(expected.get(name), actual.get(name)))
                .map(name -> name + " is " + actual.getOrDefault(name, "absent") + ", expected "
                        + expected.getOrDefault(name, "absent"))
                .collect(Collectors.joining("; "));
    }

    private Map<String, Object> flat() {
        Map<String, Object> flat = new TreeMap<>(keys);
        keyspaces.forEach((name, entries) -> flat.put("keyspace " + name, entries));
        flat.put("users", users);
        return flat;
    }
}
