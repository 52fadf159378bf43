package io.ringkv.client.backup;

import com.google.common.base.Suppliers;
import com.google.common.collect.Iterators;
import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.SavedKeyspace;
import io.ringkv.rpc.User;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.SavedKeyspaces;
import io.ringkv.rpc.support.Secrets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A backup directory or a point of an archive, whose files were all found complete and intact. Thread-safe. */
public final class Backup {
    static final String USERS_FILE = "users.data";

    private final BackupContent content;
    private final AccessRules users;
    private final Supplier<Map<Integer, List<String>>> usersByTag;

    /** The caller has checked the content. */
    public Backup(BackupContent content, AccessRules users) {
        this.content = content;
        this.users = users;
        this.usersByTag = Suppliers.memoize(
                () -> users.getUsersList().stream().map(User::getName).collect(Collectors.groupingBy(Secrets::tag)));
    }

    /**
     * Reads every file and compares it with the manifest.
     *
     * @throws RingKvException {@code BACKUP_INCOMPLETE}, {@code BACKUP_DAMAGED} or {@code BACKUP_UNSUPPORTED}, which
     *     names the file
     */
    public static Backup check(Path directory, Progress progress) {
        BackupChain chain = BackupChain.open(directory);
        Manifest manifest = chain.manifest();
        Backup backup = new Backup(chain, readUsers(directory.resolve(USERS_FILE), manifest));
        progress.begin("Checking", manifest.dataBytes());
        Waits.inParallel(
                Stream.concat(manifest.files().stream(), Stream.ofNullable(manifest.leased()))
                        .toList(),
                part -> backup.checkFile(chain, part, progress));
        return backup;
    }

    /** The checksum of the rules in a manifest. Empty if they hold nothing that a restore has to install. */
    public static String checksumOf(AccessRules users) {
        return KeyspaceRules.parts(users).isEmpty() ? "" : BackupFiles.checksum(users.toByteArray());
    }

    private static AccessRules readUsers(Path file, Manifest manifest) {
        if (manifest.usersChecksum().isEmpty()) {
            return AccessRules.getDefaultInstance();
        }
        byte[] bytes = BackupFiles.readSmall(file);
        if (!BackupFiles.checksum(bytes).equals(manifest.usersChecksum())) {
            throw BackupFiles.damaged(file, "its checksum is not the one in the manifest");
        }
        try {
            return AccessRules.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw BackupFiles.damaged(file, "it is malformed");
        }
    }

    private RecordDigest checkFile(BackupChain chain, Manifest.File part, Progress progress) {
        RecordDigest[] found = {RecordDigest.EMPTY};
        read(List.of(part), record -> {
            found[0] = found[0].plus(record);
            progress.add(1, DataFile.bytesOf(record));
        });
        if (!found[0].equals(part.digest())) {
            throw BackupFiles.damaged(
                    chain.directory().resolve(part.fileName()),
                    (chain.base() == null ? "it has " : "with the files of its bases, it has ") + found[0]
                            + ", and the manifest says " + part.digest());
        }
        return found[0];
    }

    public Manifest manifest() {
        return content.manifest();
    }

    /** See {@link Manifest#restoreRevision(Instant)}. */
    public long restoreRevision(Instant now) {
        return Math.max(manifest().restoreRevision(now), content.latest().restoreRevision(now));
    }

    long restoreRevision(Manifest.Keyspace file, Instant now) {
        return content.latest().keyspaces().stream()
                .filter(later -> later.name().equals(file.name()))
                .mapToLong(later -> content.latest().restoreRevision(later, now))
                .reduce(manifest().restoreRevision(file, now), Math::max);
    }

    /** Frees the temporary files of an archive's point, whose records can then no longer be read. */
    public void release() {
        content.release();
    }

    /** See {@link BackupContent#knowsAllLeases}. */
    public boolean knowsAllLeases() {
        return content.knowsAllLeases();
    }

    /** See {@link SavedKeyspaces#laterFences}. */
    List<KeyspaceAlarm> laterFences(Manifest.Keyspace file, Predicate<SavedKeyspace> isOwnMirror) {
        return SavedKeyspaces.laterFences(file.saved(), content.laterRecords(file.name()), isOwnMirror);
    }

    /** The keyspaces that get a later fence in a restore of the whole cluster. No mirror has followed a new cluster. */
    public List<String> fencedLater() {
        return manifest().keyspaces().stream()
                .filter(file -> !laterFences(file, saved -> false).isEmpty())
                .map(Manifest.Keyspace::name)
                .toList();
    }

    /** A warning if the backup or archive cannot tell what has become of the keyspaces of this state. */
    public Optional<String> unknownEnd() {
        if (manifest().lacksKeyspaceRecords() || content.latest().lacksKeyspaceRecords()) {
            return Optional.of("Release 0.6 has written this backup or the archive's newest point, so it is unknown"
                    + " whether a keyspace was fenced or was a mirror. Make sure that no successor takes writes.");
        }
        return content.unreadableEnd()
                .filter(file -> !manifest().keyspaces().isEmpty())
                .map(file -> "The later point " + file + " cannot be read, so it is unknown whether a keyspace was"
                        + " fenced, or its name used again. Make sure that no successor takes writes.");
    }

    public int chainLength() {
        return content.length();
    }

    /**
     * One sentence for each kind of data that the cluster had, and that a restore of the whole cluster does not bring
     * back.
     */
    public List<String> leftOut() {
        return leftOut(
                content.leasedKeys(), manifest().deletedKeyspaces(), manifest().closedMirrors());
    }

    public static List<String> leftOut(long leasedKeys, List<String> keyspaces, List<String> closedMirrors) {
        List<String> deletedKeyspaces =
                keyspaces.stream().filter(name -> !closedMirrors.contains(name)).toList();
        List<String> sentences = new ArrayList<>();
        if (leasedKeys > 0) {
            sentences.add("Keys left out because they are attached to a lease: " + leasedKeys);
        }
        if (!deletedKeyspaces.isEmpty()) {
            sentences.add("Keyspaces left out because they were deleted during the backup: "
                    + String.join(", ", deletedKeyspaces));
        }
        if (!closedMirrors.isEmpty()) {
            sentences.add(
                    "Mirrors left out because they were closed for a copy of their source, or deleted, during the backup: "
                            + String.join(", ", closedMirrors));
        }
        return sentences;
    }

    /** The users and roles, of which there may be none. */
    public AccessRules users() {
        return users;
    }

    /** The name of the user who owns what has this tag in a keyspace. */
    Optional<String> ownerIn(String keyspace, int tag) {
        return usersByTag.get().getOrDefault(tag, List.of()).stream()
                .max(Comparator.comparing(name -> name.startsWith(keyspace + "/")));
    }

    /** Passes on the records that these files stand for, all in one key order. */
    public void read(List<? extends Manifest.File> parts, Consumer<Entry> records) {
        read(parts, content::records, records);
    }

    /** Like {@link #read}, with the keys that had a lease. */
    public void readWithLeased(List<Manifest.Shard> parts, Consumer<Entry> records) {
        read(parts, content::recordsWithLeased, records);
    }

    private static <T> void read(
            List<T> parts, BiFunction<T, DataFile.Readers, Iterator<Entry>> open, Consumer<Entry> records) {
        // Arrays compare several times faster than ByteStrings.
        record Keyed(byte[] key, Entry entry) {}
        try (DataFile.Readers readers = new DataFile.Readers()) {
            Iterators.mergeSorted(
                            parts.stream()
                                    .map(part -> Iterators.transform(
                                            open.apply(part, readers),
                                            entry -> new Keyed(entry.getKey().toByteArray(), entry)))
                                    .toList(),
                            (Keyed one, Keyed other) -> Arrays.compareUnsigned(one.key, other.key))
                    .forEachRemaining(next -> records.accept(next.entry));
        }
    }
}
