package io.ringkv.server.replica;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.GroupId;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.server.raft.OpenedReplica;
import io.ringkv.store.feed.ReplicaFeed;
import io.ringkv.store.storage.table.StagedTables;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The locations of replica files in a server's data directory. */
public final class ReplicaPaths {
    private static final Pattern GROUP = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

    private final Path data;

    /** @param data the data directory */
    public ReplicaPaths(Path data) {
        this.data = data;
    }

    public Path data() {
        return data;
    }

    /** The replica ledger. */
    public Path ledger() {
        return data.resolve("ledger");
    }

    /** Logs and snapshots, one directory per group; Ratis' own. */
    public Path raft() {
        return data.resolve("raft");
    }

    /** Stores, one directory per group: disposable, and outside of what Ratis renames and deletes. */
    public Path stores() {
        return data.resolve("store");
    }

    /** The store of one group. */
    public Path store(GroupId group) {
        return stores().resolve(group.toString());
    }

    /** Quarantined group directories, kept for inspection. */
    Path quarantine() {
        return data.resolve("quarantine");
    }

    /** Where Ratis would move removed groups; RingKV never asks it to. */
    public Path removed() {
        return data.resolve("removed");
    }

    public void make() throws IOException {
        DurableFiles.createDirectories(raft());
        DurableFiles.createDirectories(stores());
        DurableFiles.createDirectories(quarantine());
    }

    /** Groups that have a directory, whatever it holds. */
    public List<GroupId> groupsOnDisk() throws IOException {
        List<GroupId> groups = new ArrayList<>();
        if (!Files.isDirectory(raft())) {
            return groups;
        }
        try (DirectoryStream<Path> directories = Files.newDirectoryStream(raft(), Files::isDirectory)) {
            for (Path directory : directories) {
                String name = String.valueOf(directory.getFileName());
                // Skip other directories, such as one that was being created when the server stopped.
                if (GROUP.matcher(name).matches()) {
                    groups.add(GroupId.parse(name));
                }
            }
        }
        return groups;
    }

    /**
     * Returns the stores of groups other than these, and unfinished directories. Both remain if the server stopped
     * before deleting them.
     */
    List<Path> leftovers(Collection<GroupId> members) throws IOException {
        Set<String> wanted = members.stream().map(GroupId::toString).collect(Collectors.toSet());
        List<Path> leftovers = new ArrayList<>();
        if (Files.isDirectory(stores())) {
            try (DirectoryStream<Path> stores = Files.newDirectoryStream(stores())) {
                for (Path store : stores) {
                    String name = String.valueOf(store.getFileName());
                    if (GROUP.matcher(name).matches() && !wanted.contains(name)) {
                        leftovers.add(store);
                    }
                }
            }
        }
        if (Files.isDirectory(raft())) {
            try (DirectoryStream<Path> unfinished = Files.newDirectoryStream(raft(), GroupDirectory.BEING_MADE + "*")) {
                unfinished.forEach(leftovers::add);
            }
        }
        return leftovers;
    }

    /** The unused path in the quarantine that a group's directory is moved to next. */
    Path nextQuarantined(GroupId group) {
        Path target = quarantine().resolve(group.toString());
        for (int number = 2; Files.exists(target); number++) {
            target = quarantine().resolve(group + "." + number);
        }
        return target;
    }

    /** Where the tables of a restore are kept for as long as the group's log may need them. */
    public Path staged(GroupId group) {
        return StagedTables.beside(OpenedReplica.engineDirectory(store(group)));
    }

    /** Where a replica keeps its latest changes for a continuous backup. */
    public Path feed(GroupId group) {
        return ReplicaFeed.beside(OpenedReplica.engineDirectory(store(group)));
    }

    /** Where a group's store is kept while it is known to be damaged. */
    public Path damagedStore(GroupId group) {
        return TableFiles.damagedOf(OpenedReplica.engineDirectory(store(group)));
    }

    /** Where the damaged store of a quarantined replica is kept. */
    public static Path damagedStoreIn(Path quarantined) {
        return TableFiles.damagedOf(OpenedReplica.engineDirectory(quarantined));
    }

    /** The quarantined directories of a group. */
    public List<Path> quarantined(GroupId group) throws IOException {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> directories = Files.newDirectoryStream(quarantine(), group + "*")) {
            directories.forEach(found::add);
        }
        return found;
    }

    /**
     * Moves a group's directory to the quarantine, durably, with its stores, which may be the last copies of some
     * records.
     */
    public void moveToQuarantine(GroupId group) throws IOException {
        Path directory = raft().resolve(group.toString());
        if (Files.exists(directory)) {
            Path engine = OpenedReplica.engineDirectory(store(group));
            for (Path kept : List.of(engine, TableFiles.damagedOf(engine), TableFiles.refusedOf(engine))) {
                Path target = directory.resolve(kept.getFileName());
                if (!Files.notExists(TableFiles.manifestIn(kept)) && Files.notExists(target)) {
                    DurableFiles.move(kept, target);
                }
            }
            DurableFiles.move(directory, nextQuarantined(group));
        }
        DurableFiles.deleteTree(store(group));
    }
}
