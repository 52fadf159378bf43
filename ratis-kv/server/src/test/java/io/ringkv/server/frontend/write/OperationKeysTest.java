package io.ringkv.server.frontend.write;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.ringkv.auth.rules.Policy;
import io.ringkv.auth.rules.Rights;
import io.ringkv.common.SourceTree;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.PrefixGrant;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.User;
import io.ringkv.server.frontend.access.OperationRules;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.RequestHeader;
import io.ringkv.server.lock.LockSet;
import io.ringkv.shard.GoldenScript;
import io.ringkv.shard.keys.EntryKeys;
import io.ringkv.shardlog.EntryEncoder;
import io.ringkv.shardlog.EntryHeader;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.shardlog.OperationCursor;
import io.ringkv.store.salvage.Footprints;
import io.ringkv.store.storage.table.KeyRange;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Pins what the server derives from the keys of each operation. In {@code operation-keys.txt}, a line with an opcode
 * and a body is followed by indented lines with the results. {@code -Dringkv.golden.record} rewrites those.
 */
class OperationKeysTest {

    private static final Path FILE = SourceTree.path("ratis-kv/server/src/test/resources/operation-keys.txt");

    /** The first letters of the keys in the file. */
    private static final List<String> LETTERS = List.of("a", "b", "c", "d", "s", "t");

    private static final Map<String, Rights> USERS = users();

    @Test
    void everyOperationKeepsItsRoutingRightsLocksAndLosses() throws Exception {
        List<String> golden = Files.readAllLines(FILE);
        List<String> lines = new ArrayList<>();
        Set<Opcode> missing = EnumSet.allOf(Opcode.class);
        for (String line : golden) {
            if (!line.startsWith(" ")) {
                String[] parts = (line + " ").split(" ", 2);
                Opcode type = Opcode.valueOf(parts[0]);
                Message.Builder body = GoldenScript.bodyOf(type);
                TextFormat.merge(parts[1], body);
                missing.remove(type);
                lines.add(line);
                results(type, body.build().toByteArray()).forEach((name, value) -> {
                    if (!value.isEmpty()) {
                        lines.add("  " + name + ": " + value);
                    }
                });
            }
        }
        if (System.getProperty("ringkv.golden.record") != null) {
            Files.write(FILE, lines);
        } else {
            for (int i = 0; i < Math.min(lines.size(), golden.size()); i++) {
                assertThat(lines.get(i))
                        .as("line %d of %s; if this is intended, use -Dringkv.golden.record", i + 1, FILE)
                        .isEqualTo(golden.get(i));
            }
            assertThat(lines).hasSameSizeAs(golden);
        }
        assertThat(missing).as("operations without a line in %s", FILE).isEmpty();
    }

    private static Map<String, String> results(Opcode type, byte[] bytes) throws Exception {
        Map<String, String> results = new LinkedHashMap<>();
        if (Opcode.fromClient(type.number()) != null) {
            RequestHeader request = new RequestHeader(bytes);
            request.bodyLength = bytes.length;
            OperationBody body = OperationBody.read(type.type(), request);
            Function<String, String> missing = user -> Objects.toString(
                    OperationRules.missing(Objects.requireNonNull(USERS.get(user)), type.type(), request, body), "");
            MessageBody parsed = body.parsed();
            results.put(
                    parsed == null || parsed.routedByToken() ? "routed by" : "tokens",
                    join(IntStream.range(0, body.keyCount()).mapToObj(i -> nameOf(body.token(i)))));
            results.put("no grants", missing.apply("no grants"));
            results.put("all grants", missing.apply("all grants"));
            results.put("admin", missing.apply("admin"));
            results.put(
                    "needs",
                    join(USERS.keySet().stream()
                            .filter(user -> user.startsWith("read ") || user.startsWith("write "))
                            .filter(user -> !missing.apply(user).equals(missing.apply("all grants")))));
            if (type == Opcode.CLAIM || (!type.isRead() && RequestKeys.usesKeys(body))) {
                results.put("locks", describe(RequestKeys.of(body, false, null)));
            }
        }
        if (!type.isRead()) {
            EntryEncoder encoder = new EntryEncoder();
            if (type.inSession()) {
                encoder.add(type, 1, 1, 1, bytes, 0, bytes.length);
            } else {
                encoder.add(type, bytes);
            }
            LogEntry entry = LogEntry.parse(encoder.finish(new EntryHeader(1, 1, 1, 1, 0, 0, 1)));
            results.put(
                    "prefetch",
                    join(EntryKeys.of(entry).stream()
                            .map(key -> KeyRange.of(key).describe())));
            results.put("loss", Footprints.describe(OperationCursor.of(type, bytes)));
        }
        return results;
    }

    private static String nameOf(Token token) {
        return LETTERS.stream()
                .filter(key ->
                        KeyHash.token(key.getBytes(StandardCharsets.UTF_8)).equals(token))
                .findFirst()
                .orElse(token.toString());
    }

    private static String describe(LockSet locks) {
        return "["
                + join(Stream.concat(
                        locks.keys().entrySet().stream()
                                .map(lock -> lock.getValue() + " " + TextFormat.escapeBytes(lock.getKey())),
                        locks.spans().entrySet().stream()
                                .map(lock -> lock.getValue() + " "
                                        + lock.getKey().start().toStringUtf8() + " to "
                                        + lock.getKey().end().toStringUtf8())
                                .sorted()))
                + "]";
    }

    private static String join(Stream<String> parts) {
        return parts.collect(Collectors.joining(", "));
    }

    /** The user "read a" has every right on keys but that one. */
    private static Map<String, Rights> users() {
        Map<String, Rights> users = new LinkedHashMap<>();
        users.put("admin", rights("admin", Stream.empty()));
        users.put("no grants", rights("role", Stream.empty()));
        users.put("all grants", allBut("", ""));
        for (String letter : LETTERS) {
            users.put("read " + letter, allBut(letter, ""));
            users.put("write " + letter, allBut("", letter));
        }
        return users;
    }

    private static Rights allBut(String unreadable, String unwritable) {
        return rights(
                "role",
                LETTERS.stream()
                        .map(letter -> PrefixGrant.newBuilder()
                                .setPrefix(ByteString.copyFromUtf8(letter))
                                .setRead(!letter.equals(unreadable))
                                .setWrite(!letter.equals(unwritable))
                                .build()));
    }

    private static Rights rights(String role, Stream<PrefixGrant> grants) {
        Policy policy = new Policy(AccessRules.newBuilder()
                .addUsers(User.newBuilder().setName("ann").addRoles(role))
                .addRoles(Role.newBuilder().setName("role").addAllGrants(grants.toList()))
                .build());
        return Objects.requireNonNull(policy.rightsOf("ann"));
    }
}
