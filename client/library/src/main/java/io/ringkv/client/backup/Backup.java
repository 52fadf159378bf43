package io.ringkv.client.backup;

import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.ObjIntConsumer;

/** A backup directory whose files were all found complete and intact. Thread-safe. */
public final class Backup {
    static final String USERS_FILE = "users.data";

    private final Path directory;
    private final Manifest manifest;
    private final AccessRules users;

    private Backup(Path directory, Manifest manifest, AccessRules users) {
        this.directory = directory;
        this.manifest = manifest;
        this.users = users;
    }

    /**
     * Reads every file and compares it with the manifest.
     *
     * @throws RingKvException {@code BACKUP_INCOMPLETE}, {@code BACKUP_DAMAGED} or {@code BACKUP_UNSUPPORTED}, which
     *     names the file
     */
    public static Backup check(Path directory, Progress progress) {
        if (!Files.isDirectory(directory)) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence(directory + (Files.exists(directory) ? " is not a directory" : " does not exist"))
                    .advice("Name a directory that ringkv backup create has written")
                    .build();
        }
        Path manifestFile = directory.resolve(Manifest.FILE);
        Manifest manifest = Manifest.decode(BackupFiles.readSmall(manifestFile), manifestFile);
        Backup backup = new Backup(directory, manifest, readUsers(directory.resolve(USERS_FILE), manifest));
        progress.begin("Checking", manifest.fileBytes());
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
        read(part, (records, bytes) -> {
            records.forEach(record -> found[0] = found[0].plus(record));
            progress.add(records.size(), bytes);
        });
        if (!found[0].equals(part.digest())) {
            throw BackupFiles.damaged(fileOf(part), "it has " + found[0] + ", and the manifest says " + part.digest());
        }
        return found[0];
    }

    public Manifest manifest() {
        return manifest;
    }

    /** The users and roles, of which there may be none. */
    public AccessRules users() {
        return users;
    }

    /** See {@link DataFile#read}. */
    void read(Manifest.File part, ObjIntConsumer<List<Entry>> chunks) {
        DataFile.read(fileOf(part), part.fileBytes(), chunks);
    }

    private Path fileOf(Manifest.File part) {
        return directory.resolve(part.fileName());
    }
}
