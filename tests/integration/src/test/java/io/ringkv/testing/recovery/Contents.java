package io.ringkv.testing.recovery;

import com.google.common.collect.Sets;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.KeyValue;
import io.ringkv.client.LeaseId;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.archive.PointChoice;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.operation.KeyspacePager;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceRecord;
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
 * @param keyspaces for each name, its entries {@code key K}, {@code lease ID} and {@code user NAME}
 */
record Contents(
        SortedMap<String, Value> keys,
        SortedMap<String, SortedMap<String, String>> keyspaces,
        SortedSet<String> users) {
    /** @param ttlMinutes what is left; 0 for no TTL */
    record Value(String text, int ttlMinutes, @Nullable LeaseId lease) {
        Value withTtl(int minutes) {
            return new Value(text, minutes, lease);
        }

        @Override
        public String toString() {
            return text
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
                Consumer<Entry> entries = read.addKeyspace(keyspace.getName());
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
            backup.manifest().keyspaces().forEach(file -> backup.read(List.of(file), read.addKeyspace(file.name())));
            read.addUsers(backup.users());
            return read;
        } finally {
            backup.release();
        }
    }

    private Consumer<Entry> addKeyspace(String name) {
        SortedMap<String, String> entries = new TreeMap<>();
        keyspaces.put(name, entries);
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
        rules.getUsersList().forEach(user -> addUser(user.getName()));
    }

    void addUser(String name) {
        int slash = name.indexOf('/');
        SortedMap<String, String> keyspace = slash < 0 ? null : keyspaces.get(name.substring(0, slash));
        if (keyspace == null) {
            users.add(name);
        } else {
            keyspace.put("user " + name.substring(slash + 1), "");
        }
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
