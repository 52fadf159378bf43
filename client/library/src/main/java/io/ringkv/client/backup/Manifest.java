package io.ringkv.client.backup;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.common.Feature;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.text.TextEncoding;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.SavedKeyspace;
import io.ringkv.rpc.support.ClockRevisions;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a backup holds. The file is specified in docs/internals/formats.md.
 *
 * @param format the lowest that can hold the backup, but at least 3 from feature level 4 and with a base
 * @param base the backup whose records the files change; null if they hold all records
 * @param level the feature level of the cluster
 * @param usersChecksum the SHA-256 of the file with the users and roles; empty if there is none
 * @param deletedKeyspaces those that existed at the cut, and were deleted or closed before they had been read
 * @param closedMirrors those of them that were mirrors; empty below feature level 7
 * @param leased null if no native key had a lease, and below feature level 6
 */
public record Manifest(
        int format,
        @Nullable Base base,
        ClusterId cluster,
        int level,
        Instant created,
        String usersChecksum,
        List<Shard> shards,
        List<Keyspace> keyspaces,
        List<String> deletedKeyspaces,
        List<String> closedMirrors,
        @Nullable Leased leased) {
    static final String FILE = "manifest";
    private static final String MAGIC = "ringkv-backup ";

    /**
     * Adds compression and bases to format 2, which adds keyspaces. The constructor raises it if the content needs
     * more.
     */
    public static final int COMPRESSED_FORMAT = 3;

    /** Adds deleted keyspaces and leased keys. Only a backup that has either uses it. */
    static final int LEASED_FORMAT = 4;

    /**
     * Adds the lineage, alarms and mirror state of each keyspace, and closed mirrors. From feature level 7, every
     * backup with a keyspace uses it.
     */
    static final int LINEAGE_FORMAT = 5;

    private static final String CHECKSUM = "checksum ";
    private static final String DELETED = "deleted-keyspace ";
    private static final String CLOSED = "closed-mirror ";
    private static final String LEASED = "leased ";
    private static final String SAVED = "record ";
    private static final String NONE = "none";

    /** How far the revisions of a restored cluster start above the backup's, so that fencing tokens keep rising. */
    private static final long SKIPPED_REVISIONS = ClockRevisions.FIRST;

    /** Several times what a forced recovery skips, and so little that 1000 restores fit below 10^14. */
    private static final long SKIPPED_KEYSPACE_REVISIONS = 10_000_000_000L;

    /**
     * Names the backup that an incremental one builds on.
     *
     * @param path where it was when the incremental one was made: relative to that, or absolute for a stream
     */
    public record Base(String id, String path) {}

    /**
     * A data file. Its digest and its data bytes are those of all records that it stands for, also in an incremental
     * backup.
     */
    public sealed interface File {
        String fileName();

        long fileBytes();

        /** The size of the records without compression. */
        long dataBytes();

        RecordDigest digest();
    }

    /**
     * The file with the leases and keys of a keyspace. It is named by number, because file names may ignore case.
     *
     * @param saved has no fields below feature level 7
     */
    public record Keyspace(
            int number,
            String name,
            long revision,
            KeyspaceLimits limits,
            long fileBytes,
            RecordDigest digest,
            long dataBytes,
            SavedKeyspace saved)
            implements File {
        static String fileName(int number) {
            return "keyspace-" + number + ".data";
        }

        @Override
        public String fileName() {
            return fileName(number);
        }
    }

    /**
     * The file with the records that one shard had at this revision.
     *
     * @param shardTimeMillis from which the remaining TTLs count; 0 before format 3
     */
    public record Shard(
            ShardId id,
            TokenRange range,
            long revision,
            long fileBytes,
            RecordDigest digest,
            long dataBytes,
            long shardTimeMillis)
            implements File {
        @Override
        public String fileName() {
            return fileName(id);
        }

        static String fileName(ShardId id) {
            return "shard-" + id.value() + ".data";
        }
    }

    /**
     * The file with the native keys that had a lease. Only the restore of a prefix uses them, and they are never taken
     * from a base.
     */
    public record Leased(long fileBytes, RecordDigest digest, long dataBytes) implements File {
        static final String NAME = "leased.data";

        @Override
        public String fileName() {
            return NAME;
        }
    }

    public Manifest {
        if (!closedMirrors.isEmpty() || keyspaces.stream().anyMatch(keyspace -> keyspace.saved.hasLineage())) {
            format = LINEAGE_FORMAT;
        } else if (!deletedKeyspaces.isEmpty() || leased != null) {
            format = LEASED_FORMAT;
        }
        deletedKeyspaces = List.copyOf(deletedKeyspaces);
        closedMirrors = List.copyOf(closedMirrors);
        shards = List.copyOf(shards);
        keyspaces = List.copyOf(keyspaces);
    }

    public RecordDigest digest() {
        return shards.stream().map(Shard::digest).reduce(RecordDigest.EMPTY, RecordDigest::plus);
    }

    public long fileBytes() {
        return files().stream().mapToLong(File::fileBytes).sum();
    }

    /** The size of all records, which a restore loads. */
    public long dataBytes() {
        return files().stream().mapToLong(File::dataBytes).sum();
    }

    /**
     * The level to record for a cut. Only shards of level 7 or higher take part in one, but the map may lag behind
     * them.
     */
    public static int levelOf(ShardMap map) {
        return Math.max(map.activeLevel(), Feature.LINEAGES.level());
    }

    /** Whether the leases of its keyspaces record their owners. */
    public boolean hasLeaseOwners() {
        return Feature.RESTORED_LEASE_OWNERS.isActive(level);
    }

    /** Release 0.6 can back up a cluster of feature level 7, but leaves out the fences, alarms and mirrors. */
    boolean lacksKeyspaceRecords() {
        return Feature.LINEAGES.isActive(level)
                && keyspaces.stream().anyMatch(keyspace -> !keyspace.saved.hasLineage());
    }

    public List<File> files() {
        return Stream.<File>concat(shards.stream(), keyspaces.stream()).toList();
    }

    /**
     * The revision at which the shards of a cluster start that is restored now. It rises by one each microsecond,
     * faster than a shard writes, so it is above all revisions of an earlier restore, whichever backup that was of.
     */
    public long restoreRevision(Instant now) {
        return revisionAfter(restoreRevision() - SKIPPED_REVISIONS, now, ClockRevisions::ofShard);
    }

    /** The same for a keyspace, whose revisions must also stay short. */
    long restoreRevision(Keyspace keyspace, Instant now) {
        if (!Feature.SHORT_KEYSPACE_REVISIONS.isActive(level)
                || keyspace.revision < ClockRevisions.ofKeyspace(created)) {
            // Release 0.5 may have restored this backup before, and has then skipped as many revisions as for a shard.
            return revisionAfter(keyspace.revision, now, ClockRevisions::ofKeyspace);
        }
        long sinceBackup =
                ClockRevisions.KEYSPACE_REVISIONS_PER_MILLI * Math.max(0, ChronoUnit.MILLIS.between(created, now));
        return Math.max(ClockRevisions.ofKeyspace(now), keyspace.revision + SKIPPED_KEYSPACE_REVISIONS + sinceBackup);
    }

    private long revisionAfter(long saved, Instant now, ToLongFunction<Instant> revisionAt) {
        long byClock = revisionAt.applyAsLong(created);
        long sinceBackup = Math.max(0, revisionAt.applyAsLong(now) - byClock);
        // A cluster is ahead of the clock only after a restore with a wrong one, or a recovery soon after a restore.
        return sinceBackup + (saved < byClock ? byClock : saved + SKIPPED_REVISIONS);
    }

    /** A revision above the backup's, for a temporary cluster whose fencing tokens do not matter. */
    public long restoreRevision() {
        return shards.stream().mapToLong(Shard::revision).max().orElse(0) + SKIPPED_REVISIONS;
    }

    /** Identifies the backup. It is the checksum of the manifest, and so covers all files. */
    public String id() {
        return checksum(lines());
    }

    byte[] encode() {
        return (String.join("\n", lines()) + "\n" + CHECKSUM + id() + "\n").getBytes(UTF_8);
    }

    private List<String> lines() {
        List<String> lines = new ArrayList<>(List.of(
                MAGIC + format,
                "cluster " + cluster,
                "level " + level,
                "created " + created,
                "records " + digest().records(),
                "digest " + digest().hex(),
                "users " + (usersChecksum.isEmpty() ? NONE : usersChecksum)));
        if (format >= 3) {
            lines.add("base " + (base == null ? NONE : base.id + " " + URLEncoder.encode(base.path, UTF_8)));
        }
        for (Shard shard : shards) {
            lines.add("shard " + shard.id().value() + " " + shard.range().startExclusive() + " "
                    + shard.range().endInclusive() + " " + shard.revision() + " " + shard.fileBytes() + " "
                    + shard.digest().records() + " " + shard.digest().hex()
                    + (format >= 3 ? " " + shard.dataBytes + " " + shard.shardTimeMillis : ""));
        }
        // The line of a deleted keyspace takes the number of its unfinished file.
        Iterator<String> deleted = deletedKeyspaces.iterator();
        int number = 0;
        for (Keyspace keyspace : keyspaces) {
            while (++number < keyspace.number) {
                lines.add(DELETED + deleted.next());
            }
            lines.add("keyspace " + keyspace.name + " " + keyspace.revision + " " + keyspace.limits.getQuotaBytes()
                    + " " + keyspace.limits.getHistoryBytes() + " " + keyspace.fileBytes + " "
                    + keyspace.digest.records() + " " + keyspace.digest.hex()
                    + (format >= 3 ? " " + keyspace.dataBytes + requestLimits(keyspace.limits) : ""));
            if (keyspace.saved.hasLineage()) {
                lines.add(SAVED + HexFormat.of().formatHex(keyspace.saved.toByteArray()));
            }
        }
        deleted.forEachRemaining(name -> lines.add(DELETED + name));
        closedMirrors.forEach(name -> lines.add(CLOSED + name));
        if (leased != null) {
            lines.add(LEASED + leased.fileBytes + " " + leased.digest.records() + " " + leased.digest.hex() + " "
                    + leased.dataBytes);
        }
        return lines;
    }

    private static String checksum(List<String> lines) {
        return BackupFiles.checksum((String.join("\n", lines) + "\n").getBytes(UTF_8));
    }

    /**
     * Reads a manifest, also one whose encoding, line ends or surrounding white space were changed when it was copied
     * as text.
     *
     * @param file named in errors
     * @throws RingKvException {@code BACKUP_DAMAGED} or {@code BACKUP_UNSUPPORTED}
     */
    static Manifest decode(byte[] bytes, Path file) {
        List<String> lines = TextEncoding.decode(bytes)
                .lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .toList();
        if (lines.isEmpty() || !lines.get(0).startsWith(MAGIC)) {
            throw BackupFiles.damaged(file, "it is not text that starts with \"" + MAGIC.strip() + "\"");
        }
        List<String> body = lines.subList(0, lines.size() - 1);
        if (!lines.get(body.size()).equals(CHECKSUM + checksum(body))) {
            throw BackupFiles.damaged(file, "its checksum is wrong or missing");
        }
        try {
            checkKnown(file, "format", Integer.parseInt(field(body, 0, MAGIC.strip())), LINEAGE_FORMAT);
            Manifest manifest = parse(body);
            checkKnown(file, "feature level", manifest.level, FeatureLevel.HIGHEST);
            checkArgument(manifest.lines().equals(body), "its lines contradict each other");
            return manifest;
        } catch (IllegalArgumentException | IndexOutOfBoundsException | DateTimeException e) {
            throw BackupFiles.damaged(file, String.valueOf(e.getMessage()));
        }
    }

    /** Refuses a file of a newer release. */
    public static void checkKnown(Path file, String what, int number, int highest) {
        if (number > highest) {
            throw new RingKvException(
                    ErrorCode.BACKUP_UNSUPPORTED,
                    file + " has " + what + " " + number + "; this release reads up to " + highest);
        }
    }

    private static Manifest parse(List<String> lines) {
        List<Shard> shards = new ArrayList<>();
        List<Keyspace> keyspaces = new ArrayList<>();
        List<String> deleted = new ArrayList<>();
        List<String> closed = new ArrayList<>();
        Leased leased = null;
        int format = Integer.parseInt(field(lines, 0, MAGIC.strip()));
        for (int i = format >= 3 ? 8 : 7; i < lines.size(); i++) {
            List<String> all = List.of(lines.get(i).split(" ", -1));
            if (lines.get(i).startsWith("keyspace ")) {
                boolean isSaved = i + 1 < lines.size() && lines.get(i + 1).startsWith(SAVED);
                SavedKeyspace saved = parseSaved(isSaved ? field(lines, i + 1, SAVED.strip()) : "");
                keyspaces.add(parseKeyspace(format, keyspaces.size() + deleted.size() + 1, all, saved));
                continue;
            } else if (lines.get(i).startsWith(SAVED)) {
                continue;
            } else if (lines.get(i).startsWith(DELETED)) {
                deleted.add(all.get(1));
                continue;
            } else if (lines.get(i).startsWith(CLOSED)) {
                closed.add(all.get(1));
                continue;
            } else if (lines.get(i).startsWith(LEASED)) {
                leased = new Leased(
                        Long.parseLong(all.get(1)),
                        RecordDigest.of(Long.parseLong(all.get(2)), all.get(3)),
                        Long.parseLong(all.get(4)));
                continue;
            }
            List<String> words = List.of(field(lines, i, "shard").split(" ", -1));
            shards.add(new Shard(
                    new ShardId(Integer.parseInt(words.get(0))),
                    new TokenRange(Token.parse(words.get(1)), Token.parse(words.get(2))),
                    Long.parseLong(words.get(3)),
                    Long.parseLong(words.get(4)),
                    RecordDigest.of(Long.parseLong(words.get(5)), words.get(6)),
                    Long.parseLong(words.get(format >= 3 ? 7 : 4)),
                    format >= 3 ? Long.parseLong(words.get(8)) : 0));
        }
        checkArgument(!shards.isEmpty(), "it lists no shards");
        String users = field(lines, 6, "users");
        return new Manifest(
                format,
                format >= 3 ? parseBase(field(lines, 7, "base")) : null,
                ClusterId.parse(field(lines, 1, "cluster")),
                Integer.parseInt(field(lines, 2, "level")),
                Instant.parse(field(lines, 3, "created")),
                users.equals(NONE) ? "" : users,
                shards,
                keyspaces,
                deleted,
                closed,
                leased);
    }

    private static @Nullable Base parseBase(String text) {
        List<String> words = List.of(text.split(" ", -1));
        return text.equals(NONE)
                ? null
                : new Base(
                        words.get(0),
                        Path.of(URLDecoder.decode(words.get(1), UTF_8)).toString());
    }

    private static String requestLimits(KeyspaceLimits limits) {
        return KeyspaceMessages.limitsRequests(limits)
                ? " " + limits.getTxnOperations() + " " + limits.getRequestBytes() + " " + limits.getRequestsPerSecond()
                : "";
    }

    private static SavedKeyspace parseSaved(String hex) {
        try {
            return SavedKeyspace.parseFrom(HexFormat.of().parseHex(hex));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("the record of a keyspace is malformed", e);
        }
    }

    private static Keyspace parseKeyspace(int format, int number, List<String> words, SavedKeyspace saved) {
        checkArgument(KeyspaceMessages.isName(words.get(1)), "the name of keyspace %s is not valid", number);
        KeyspaceLimits.Builder limits = KeyspaceLimits.newBuilder();
        if (words.size() > 9) {
            limits.setTxnOperations(Integer.parseInt(words.get(9)))
                    .setRequestBytes(Integer.parseInt(words.get(10)))
                    .setRequestsPerSecond(Integer.parseInt(words.get(11)));
        }
        return new Keyspace(
                number,
                words.get(1),
                Long.parseLong(words.get(2)),
                limits.setQuotaBytes(Long.parseLong(words.get(3)))
                        .setHistoryBytes(Long.parseLong(words.get(4)))
                        .build(),
                Long.parseLong(words.get(5)),
                RecordDigest.of(Long.parseLong(words.get(6)), words.get(7)),
                Long.parseLong(words.get(format >= 3 ? 8 : 5)),
                saved);
    }

    private static String field(List<String> lines, int index, String name) {
        if (index >= lines.size() || !lines.get(index).startsWith(name + " ")) {
            throw new IllegalArgumentException("line " + (index + 1) + " does not start with \"" + name + "\"");
        }
        return lines.get(index).substring(name.length() + 1);
    }
}
