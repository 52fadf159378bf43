package io.ringkv.shard;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.shardlog.proto.ExpireKeysOp;
import io.ringkv.store.query.ExpiryQueries;
import io.ringkv.store.query.KeyspaceQueries;
import io.ringkv.store.query.QueryResult;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/** A shard at level 3 with the keyspaces {@code a} and {@code b}. It takes operations in protobuf's text format. */
final class KeyspaceShard {
    final Level2Shard shard = new Level2Shard();

    KeyspaceShard() {
        shard.send(Opcode.SET_LEVEL, ShardFixture.level(3));
        admin("name: 'a' id: 1 create {}");
        admin("name: 'b' id: 1 create {}");
    }

    static <T extends Message> T parse(String text, Class<T> type) {
        try {
            return TextFormat.parse(text, type);
        } catch (TextFormat.ParseException e) {
            throw new IllegalArgumentException(e);
        }
    }

    ErrorCode admin(String text) {
        return shard.send(Opcode.KEYSPACE_ADMIN, parse(text, KeyspaceAdminOp.class))
                .code();
    }

    OperationOutcome write(String name, String text) {
        return shard.send(Opcode.KEYSPACE_WRITE, operation(name, text));
    }

    static KeyspaceWriteOp operation(String name, String text) {
        return parse("name: '" + name + "' " + text, KeyspaceWriteOp.class);
    }

    OperationOutcome put(String name, String key, String value, long lease) {
        return write(name, "txn { then { put { key: '%s' value: '%s' lease: %d } } }".formatted(key, value, lease));
    }

    QueryResult query(String name, String text) {
        return KeyspaceQueries.read(
                shard,
                parse("name: '" + name + "' " + text, KeyspaceReadOp.class),
                shard.meta().shardTimeMillis());
    }

    KeyspacePage page(String name, String text) {
        QueryResult result = query(name, text);
        return (KeyspacePage) Objects.requireNonNull(result.body(), result.sentence());
    }

    /** All keys as {@code key=value}. */
    List<String> keys(String name, String options) {
        return page(name, options + " range { span { end: '\\0' } limit: 99 }").getEntriesList().stream()
                .map(entry ->
                        entry.getKey().toStringUtf8() + "=" + entry.getValue().toStringUtf8())
                .toList();
    }

    KeyspaceRecord record(String name) {
        return Objects.requireNonNull(shard.summary().keyspaces().get(KeyspaceMessages.tokenOf(name)));
    }

    /** Proposes what is due at this time, as the leader does. */
    void expireAt(long millis) {
        shard.at(millis)
                .send(
                        Opcode.EXPIRE_KEYS,
                        ExpireKeysOp.newBuilder()
                                .addAllKeys(ExpiryQueries.deadlines(shard, 0, millis)
                                        .due())
                                .build());
    }

    /** Puts many keys with the lease 7 into {@code a}. */
    void fill(int keys) {
        write("a", "grant { lease: 7 ttl_seconds: 900 }");
        for (int from = 0; from < keys; from += 10_000) {
            KeyspaceWriteOp.Builder write = KeyspaceWriteOp.newBuilder().setName("a");
            IntStream.range(from, Math.min(keys, from + 10_000))
                    .forEach(key -> write.getTxnBuilder()
                            .addThenBuilder()
                            .getPutBuilder()
                            .setKey(ByteString.copyFromUtf8("k" + key))
                            .setLease(7));
            shard.send(Opcode.KEYSPACE_WRITE, write.build());
        }
    }
}
