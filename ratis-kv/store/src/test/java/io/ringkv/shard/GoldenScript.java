package io.ringkv.shard;

import static io.ringkv.common.GoldenFiles.ARROW;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CaseFormat;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.ringkv.common.FieldCoverage;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.Opcode;
import io.ringkv.shardlog.EntryEncoder;
import io.ringkv.shardlog.GoldenEntries;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.shardlog.OperationCursor;
import io.ringkv.store.query.ExpiryQueries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Replays a golden log in text form on a shard that has the file's level and one session. A line is one of:
 *
 * <pre>
 * # comment
 * TIME OPCODE BODY =&gt; OUTCOME DIGEST   an entry at this shard time; TIME/WALL also sets the wall-clock time
 * recorded LEVEL =&gt; HASH               all {@link GoldenEntries} of an earlier level, applied at this one
 * closed                              continues with a new shard that is closed for a restore
 * script FILE =&gt; HASH                  the same for another file
 * </pre>
 *
 * A body has protobuf's text format, in which {@code <<N TEXT>>} repeats a text with {@code #} as the counter.
 * Recording replaces the body {@code due} of EXPIRE_KEYS by the keys that a leader would propose.
 */
public final class GoldenScript {
    private static final Pattern ENTRY = Pattern.compile("(\\d+)(?:/(\\d+))? ([A-Z_]+) ?(.*)");
    private static final Pattern REPEATED = Pattern.compile("<<(\\d+) (.*?)>>");

    /** The operations that have succeeded. */
    final Set<Opcode> operations = EnumSet.noneOf(Opcode.class);

    /** The fields of those operations. */
    final FieldCoverage fields = new FieldCoverage();

    /** The lines of the file with the results of this build. */
    List<String> replay(Path file, int level) throws Exception {
        Level2Shard shard = new Level2Shard();
        shard.send(Opcode.SET_LEVEL, ShardFixture.level(level));
        List<String> lines = new ArrayList<>();
        for (String line : Files.readAllLines(file)) {
            String input = line.split(ARROW, -1)[0];
            String argument = input.substring(input.indexOf(' ') + 1);
            Matcher entry = ENTRY.matcher(input);
            if (entry.matches()) {
                lines.add(apply(entry, shard));
            } else if (input.startsWith("recorded ")) {
                lines.add(input + ARROW + hash(replayRecorded(Integer.parseInt(argument), level)));
            } else if (input.startsWith("script ")) {
                lines.add(input + ARROW + hash(replay(file.resolveSibling(argument), level)));
            } else if (line.equals("closed")) {
                shard = Level2Shard.closed(level);
                lines.add(line);
            } else if (line.isBlank() || line.startsWith("#")) {
                lines.add(line);
            } else {
                throw new IOException(file + " has a line that is not an entry: " + line);
            }
        }
        return lines;
    }

    private String apply(Matcher entry, Level2Shard shard) throws Exception {
        long millis = Long.parseLong(entry.group(1));
        Opcode type = Opcode.valueOf(entry.group(3));
        String text = entry.group(4).equals("due")
                ? ExpiryQueries.deadlines(shard, 0, millis).due().stream()
                        .map(key -> "keys: '" + TextFormat.escapeBytes(key) + "'")
                        .collect(Collectors.joining(" "))
                : entry.group(4);
        Message.Builder body = bodyOf(type);
        TextFormat.merge(REPEATED.matcher(text).replaceAll(GoldenScript::repeat), body);
        shard.fixture.wallTimeMillis = entry.group(2) == null ? 0 : Long.parseLong(entry.group(2));
        OperationOutcome outcome = shard.at(millis).send(type, body.build());
        cover(type, body.build().toByteString(), outcome);
        return (entry.group().substring(0, entry.start(4)) + text).strip() + ARROW + result(outcome, shard.fixture);
    }

    private static String repeat(MatchResult repeated) {
        return Matcher.quoteReplacement(IntStream.range(0, Integer.parseInt(repeated.group(1)))
                .mapToObj(i -> repeated.group(2).replace("#", Integer.toString(i)))
                .collect(Collectors.joining()));
    }

    private List<String> replayRecorded(int recordedLevel, int level) throws Exception {
        List<String> results = new ArrayList<>();
        ShardFixture shard = new ShardFixture();
        for (GoldenEntries.Golden golden : GoldenEntries.ofLevel(recordedLevel)) {
            shard = golden.isFirst() ? new ShardFixture() : shard;
            LogEntry entry = LogEntry.parse(golden.bytes());
            List<OperationOutcome> outcomes = shard.apply(golden.bytes());
            for (OperationCursor each = entry.operations(); each.next(); ) {
                OperationOutcome outcome = outcomes.get(each.index());
                cover(each.type(), ByteString.copyFrom(each.array(), each.bodyOffset(), each.bodyLength()), outcome);
                results.add(result(outcome, shard));
            }
            if (shard.state().meta() != null && shard.meta().level() == recordedLevel) {
                EntryEncoder raise = new EntryEncoder();
                raise.add(Opcode.SET_LEVEL, ShardFixture.level(level).toByteArray());
                shard.apply(raise.finish(entry.header()));
            }
        }
        return results;
    }

    private void cover(Opcode type, ByteString body, OperationOutcome outcome) throws Exception {
        if (outcome.code() == ErrorCode.OK || type == Opcode.REJECT) {
            operations.add(type);
            fields.add(bodyOf(type).mergeFrom(body).build());
        }
    }

    private static String result(OperationOutcome outcome, ShardFixture shard) {
        return "%s %d %d %d %s"
                .formatted(
                        outcome.code(),
                        outcome.revision(),
                        outcome.number(),
                        outcome.failedIndex(),
                        shard.state().digest());
    }

    private static String hash(List<String> results) {
        return Hashing.murmur3_128()
                .hashString(String.join("\n", results), UTF_8)
                .toString();
    }

    public static Message.Builder bodyOf(Opcode type) throws ReflectiveOperationException {
        String name = switch (type) {
            case COMMIT, ABORT -> "FinishOp";
            case RENEW, REVOKE, FORBID_RENEWAL -> "LeaseOp";
            case CUT, RELEASE -> "HoldOp";
            case SCAN_LOADED -> "ScanAtOp";
            case SPLIT_END -> "EndSplit";
            case KEYSPACE_RENEW -> "KeyspaceWriteOp";
            default -> CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, type.name()) + "Op";
        };
        boolean isPublic = GoldenScript.class.getResource("/io/ringkv/rpc/" + name + ".class") != null;
        return (Message.Builder) Class.forName((isPublic ? "io.ringkv.rpc." : "io.ringkv.shardlog.proto.") + name)
                .getMethod("newBuilder")
                .invoke(null);
    }
}
