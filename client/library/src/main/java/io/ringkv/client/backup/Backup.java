package io.ringkv.client.backup;

import com.google.common.collect.Iterators;
import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/** A backup directory whose files, and those of the backups that it builds on, were all found complete and intact. Thread-safe. */
public final class Backup {
    static final String USERS_FILE = "users.data";

    private final BackupChain chain;
    private final AccessRules users;

    private Backup(BackupChain chain, AccessRules users) {
        this.chain = chain;
        this.users = users;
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
        Waits.inParallel(manifest.files(), part -> backup.checkFile(part, progress));
        return backup;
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

    private RecordDigest checkFile(Manifest.File part, Progress progress) {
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
        return chain.manifest();
    }

    int chainLength() {
        return chain.length();
    }

    /** The users and roles, of which there may be none. */
    public AccessRules users() {
        return users;
    }

    /** Passes on the records that these files stand for, all in one key order. */
    void read(List<? extends Manifest.File> parts, Consumer<Entry> records) {
        try (DataFile.Readers readers = new DataFile.Readers()) {
            Iterators.mergeSorted(
                            parts.stream()
                                    .map(part -> chain.records(part, readers))
                                    .toList(),
                            Changes.KEY_ORDER)
                    .forEachRemaining(records);
        }
    }
}
