package io.ringkv.client.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.text.TextEncoding;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/**
 * What a backup holds. The file is specified in docs/internals/formats.md.
 *
 * @param level the feature level of the cluster
 * @param usersChecksum the SHA-256 of the file with the users and roles; empty if there is none
 */
public record Manifest(ClusterId cluster, int level, Instant created, String usersChecksum, List<Shard> shards) {
    static final String FILE = "manifest";
    private static final String MAGIC = "ringkv-backup ";
    private static final int FORMAT = 1;
    private static final String CHECKSUM = "checksum ";
    private static final String NONE = "none";

    /** How far the revisions of a restored cluster start above the backup's, so that fencing tokens keep rising. */
    private static final long SKIPPED_REVISIONS = 1L << 40;

    /** The file with the records that one shard had at this revision. */
    public record Shard(ShardId id, TokenRange range, long revision, long fileBytes, RecordDigest digest) {
        static String fileName(ShardId id) {
            return "shard-" + id.value() + ".data";
        }
    }

    public Manifest {
        shards = List.copyOf(shards);
    }

    public RecordDigest digest() {
        return shards.stream().map(Shard::digest).reduce(RecordDigest.EMPTY, RecordDigest::plus);
    }

    public long fileBytes() {
        return shards.stream().mapToLong(Shard::fileBytes).sum();
    }

    /**
     * The revision at which the shards of a cluster start that is restored now. It rises by one each microsecond, faster
     * than a shard writes, so it is above all revisions of an earlier restore.
     */
    public long restoreRevision(Instant now) {
        return restoreRevision() + Math.max(0, ChronoUnit.MICROS.between(created, now));
    }

    /** The lowest revision at which the shards of a restored cluster may start. */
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
                MAGIC + FORMAT,
                "cluster " + cluster,
                "level " + level,
                "created " + created,
                "records " + digest().records(),
                "digest " + digest().hex(),
                "users " + (usersChecksum.isEmpty() ? NONE : usersChecksum)));
        for (Shard shard : shards) {
            lines.add("shard " + shard.id().value() + " " + shard.range().startExclusive() + " "
                    + shard.range().endInclusive() + " " + shard.revision() + " " + shard.fileBytes() + " "
                    + shard.digest().records() + " " + shard.digest().hex());
        }
        return lines;
    }

    private static String checksum(List<String> lines) {
        return BackupFiles.checksum((String.join("\n", lines) + "\n").getBytes(UTF_8));
    }

    /**
     * Reads a manifest, also one whose encoding, line ends or surrounding white space were changed when it was copied as text.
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
            checkKnown(file, "format", Integer.parseInt(field(body, 0, MAGIC.strip())), FORMAT);
            Manifest manifest = parse(body);
            checkKnown(file, "feature level", manifest.level, FeatureLevel.HIGHEST);
            if (!manifest.lines().equals(body)) {
                throw new IllegalArgumentException("its lines contradict each other");
            }
            return manifest;
        } catch (IllegalArgumentException | IndexOutOfBoundsException | DateTimeException e) {
            throw BackupFiles.damaged(file, String.valueOf(e.getMessage()));
        }
    }

    private static void checkKnown(Path file, String what, int number, int highest) {
        if (number > highest) {
            throw new RingKvException(
                    ErrorCode.BACKUP_UNSUPPORTED,
                    file + " has " + what + " " + number + "; this release reads up to " + highest);
        }
    }

    private static Manifest parse(List<String> lines) {
        List<Shard> shards = new ArrayList<>();
        for (int i = 7; i < lines.size(); i++) {
            List<String> words = List.of(field(lines, i, "shard").split(" ", -1));
            shards.add(new Shard(
                    new ShardId(Integer.parseInt(words.get(0))),
                    new TokenRange(Token.parse(words.get(1)), Token.parse(words.get(2))),
                    Long.parseLong(words.get(3)),
                    Long.parseLong(words.get(4)),
                    RecordDigest.of(Long.parseLong(words.get(5)), words.get(6))));
        }
        if (shards.isEmpty()) {
            throw new IllegalArgumentException("it lists no shards");
        }
        String users = field(lines, 6, "users");
        return new Manifest(
                ClusterId.parse(field(lines, 1, "cluster")),
                Integer.parseInt(field(lines, 2, "level")),
                Instant.parse(field(lines, 3, "created")),
                users.equals(NONE) ? "" : users,
                shards);
    }

    private static String field(List<String> lines, int index, String name) {
        if (index >= lines.size() || !lines.get(index).startsWith(name + " ")) {
            throw new IllegalArgumentException("line " + (index + 1) + " does not start with \"" + name + "\"");
        }
        return lines.get(index).substring(name.length() + 1);
    }
}
