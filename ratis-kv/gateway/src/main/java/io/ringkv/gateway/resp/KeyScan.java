package io.ringkv.gateway.resp;

import io.ringkv.auth.rules.Rights;
import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.client.ScanPage;
import io.ringkv.client.ScanRequest;
import io.ringkv.common.limit.Limits;
import io.ringkv.gateway.kv.Login;
import io.ringkv.gateway.kv.Store;
import io.ringkv.gateway.net.GatewayCall;
import io.ringkv.gateway.net.Reservation;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The commands that go through all keys of a database: SCAN, KEYS, DBSIZE and FLUSHDB.
 *
 * <p>Clients hold a cursor in a 64-bit or even a floating-point number, which is too small for a key. So the cursor is
 * a 53-bit hash of the next key, and the keys of recent cursors are cached. An unknown cursor, such as one from another
 * process, is found by hashing the keys from the beginning. If its key was deleted, the scan starts again: SCAN may
 * return a key twice, but must not miss one.
 *
 * <p>Used on the connection's event loop.
 */
final class KeyScan {
    private static final int CURSOR_BITS = 53;
    private static final int CACHED_CURSORS = 1_024;
    private static final int COUNT_DEFAULT = 256;
    private static final int KEYS_BYTES_MAX = 8 << 20;
    private static final Pattern CURSOR = Pattern.compile("[0-9]{1,20}");

    private final Login login;
    private final Store store;
    private final Cursors cursors;

    /** A cursor stands for a key, which another user may not be allowed to know. */
    private record Cursor(String user, long number) {}

    /** The recent cursors of all connections of a port. Thread-safe. */
    static final class Cursors {
        private final Map<Cursor, Bytes> keys = new LinkedHashMap<>(16, 0.75f, true);

        private synchronized @Nullable Bytes get(Cursor cursor) {
            return keys.get(cursor);
        }

        private synchronized void put(Cursor cursor, Bytes key) {
            keys.put(cursor, key);
            if (keys.size() > CACHED_CURSORS) {
                keys.remove(keys.keySet().iterator().next());
            }
        }
    }

    KeyScan(Login login, Cursors cursors) {
        this.login = login;
        this.store = new Store(login);
        this.cursors = cursors;
    }

    private Cursor own(long number) {
        return new Cursor(login.caller().claim().user(), number);
    }

    GatewayCall count(Command command) {
        command.expect(0, 0);
        return memory -> RespConfig.rangesOf(command.prefix()).stream()
                .map(range -> store.count(range, memory))
                .reduce(CompletableFuture.completedFuture(0L), (sum, next) -> sum.thenCombine(next, Long::sum))
                .thenApply(Resp::integer);
    }

    GatewayCall keys(Command command) {
        Glob glob = new Glob(command.expect(1, 1).argument(0));
        return memory -> {
            ByteArrayOutputStream found = new ByteArrayOutputStream();
            AtomicLong count = new AtomicLong();
            return store.visitKeys(ScanRequest.prefix(command.prefixed(glob.prefix())), memory, stored -> {
                        Bytes key = command.unprefixed(stored);
                        if (glob.matches(key) && RespConfig.belongsTo(command.prefix(), stored)) {
                            found.writeBytes(Resp.bulk(key));
                            count.incrementAndGet();
                            memory.need(2L * found.size());
                        }
                        return found.size() <= KEYS_BYTES_MAX;
                    })
                    .thenApply(done -> found.size() > KEYS_BYTES_MAX
                            ? Resp.error("ERR the reply of KEYS would exceed " + KEYS_BYTES_MAX + " bytes; use SCAN")
                            : Resp.concat(List.of(Resp.line("*" + count), found.toByteArray())));
        };
    }

    /** FLUSHDB and FLUSHALL, which reply when the keys are gone, also with ASYNC. */
    GatewayCall flush(Command command, RespConfig config) {
        Command.refuseIf(
                !command.expect(0, 1).arguments().isEmpty()
                        && !command.option(0).matches("A?SYNC"),
                "ERR syntax error");
        List<Bytes> prefixes = command.name().equals("FLUSHDB")
                ? List.of(command.prefix())
                : config.databases().containsKey(0L) ? prefixesOfAll(config) : List.of(Bytes.empty());
        if (prefixes.contains(Bytes.empty()) && !config.allowsFlushAll()) {
            throw new Command.Refusal(
                    "ERR " + command.name()
                            + " would delete all keys of the cluster. Give database 0 a prefix in the setting resp.databases, or set resp.flush-all to allow");
        }
        return memory -> store.deletePrefixes(prefixes, memory).thenApply(deleted -> Resp.OK);
    }

    /**
     * Leaves out an unmapped database that the user may not write, so that a user with rights on the mapped ones can
     * flush those.
     */
    private List<Bytes> prefixesOfAll(RespConfig config) {
        Rights rights = login.require("RESP FLUSHALL");
        List<Bytes> prefixes = new ArrayList<>();
        config.numbers().forEach(number -> {
            Bytes prefix = Objects.requireNonNull(config.prefixOf(number));
            if (config.databases().containsKey(number) || rights.mayWritePrefix(prefix.toByteArray())) {
                prefixes.add(prefix);
            }
        });
        return prefixes;
    }

    GatewayCall scan(Command command) {
        String cursor = command.expect(1, Integer.MAX_VALUE).argument(0).toUtf8();
        Command.refuseIf(!CURSOR.matcher(cursor).matches(), "ERR invalid cursor");
        Glob glob = new Glob(Bytes.utf8("*"));
        long count = COUNT_DEFAULT;
        boolean isOtherType = false;
        for (int at = 1; at < command.arguments().size(); at += 2) {
            switch (command.option(at)) {
                case "MATCH" -> glob = new Glob(command.argument(at + 1));
                case "COUNT" -> count = command.integer(at + 1);
                case "TYPE" -> isOtherType = !command.option(at + 1).equals("STRING");
                default -> throw command.unsupported(at);
            }
        }
        if (count < 1) {
            throw new Command.Refusal("ERR syntax error");
        } else if (isOtherType) {
            return GatewayCall.of(reply(0, List.of()));
        }
        // A page has one key more than is returned, which becomes the cursor.
        int entries = (int) Math.min(count, Limits.MAX_SCAN_PAGE_ENTRIES - 1) + 1;
        Glob pattern = glob;
        ScanRequest all = ScanRequest.prefix(command.prefixed(glob.prefix())).withKeysOnly(true);
        return memory -> startOf(new BigInteger(cursor).longValue(), all, memory)
                .thenCompose(start ->
                        store.scan(all.withStart(start).withPageEntries(entries).withLimit(entries + 1L), memory))
                .thenApply(page -> reply(page, pattern, command));
    }

    private CompletableFuture<Bytes> startOf(long cursor, ScanRequest all, Reservation memory) {
        Bytes cached = cursor == 0 ? Bytes.empty() : cursors.get(own(cursor));
        if (cached != null) {
            return CompletableFuture.completedFuture(cached);
        }
        List<Bytes> found = new ArrayList<>();
        return store.visitKeys(all, memory, key -> {
                    if (cursorOf(key) == cursor) {
                        found.add(key);
                    }
                    return found.isEmpty();
                })
                .thenApply(done -> found.isEmpty() ? Bytes.empty() : found.get(0));
    }

    private static long cursorOf(Bytes key) {
        return Math.max(1, Store.hash(key.toByteArray()) >>> (Long.SIZE - CURSOR_BITS));
    }

    private byte[] reply(ScanPage page, Glob glob, Command command) {
        List<Bytes> keys =
                new ArrayList<>(page.entries().stream().map(KeyValue::key).toList());
        long cursor = 0;
        if (page.more()) {
            Bytes next = keys.remove(keys.size() - 1);
            cursor = cursorOf(next);
            cursors.put(own(cursor), next);
        }
        return reply(
                cursor,
                keys.stream()
                        .filter(key -> RespConfig.belongsTo(command.prefix(), key))
                        .map(command::unprefixed)
                        .filter(glob::matches)
                        .map(Resp::bulk)
                        .toList());
    }

    private static byte[] reply(long cursor, List<byte[]> keys) {
        return Resp.array(List.of(Resp.bulk(Long.toString(cursor)), Resp.array(keys)));
    }
}
