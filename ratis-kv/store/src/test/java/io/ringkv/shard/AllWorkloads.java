package io.ringkv.shard;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.BatchOp;
import io.ringkv.rpc.CompareAndSetOp;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.GrantOp;
import io.ringkv.rpc.IdempotentOp;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.SetExpiryOp;
import io.ringkv.rpc.TxnOp;
import io.ringkv.shard.keyspace.KeyspaceKeys;
import io.ringkv.shardlog.proto.ExpireKeysOp;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Applies random operations of every workload to a shard, as clients would that read it first, and keeps the entries.
 */
final class AllWorkloads {
    static final List<String> KEYSPACES = List.of("default", "b");
    private static final int KEYS = 150;

    final List<byte[]> log = new ArrayList<>();
    private final ShardFixture shard;
    private final Random random;

    private long session;
    private long sequence;

    AllWorkloads(ShardFixture shard, long seed) {
        this.shard = shard;
        this.random = new Random(seed);
        openSession();
    }

    private void openSession() {
        session = send(Opcode.OPEN, ShardFixture.open(1L + random.nextInt(1 << 30), 0))
                .number();
    }

    OperationOutcome send(Opcode type, MessageLite body) {
        shard.at(shard.meta().shardTimeMillis() + 10);
        sequence++;
        byte[] entry = (type.inSession()
                        ? shard.in(session, sequence, sequence, type, body.toByteArray())
                        : shard.control(type, body))
                .entry();
        log.add(entry);
        OperationOutcome outcome = shard.apply(entry).get(0);
        shard.state().transactions().publishReleases();
        return outcome;
    }

    OperationOutcome send(Opcode type, Class<? extends Message> body, String text) {
        return send(type, KeyspaceShard.parse(text, body));
    }

    void run(int operations) {
        for (int done = 0; done < operations; done++) {
            if (random.nextBoolean()) {
                onKeys(key());
            } else {
                inKeyspace(KEYSPACES.get(random.nextInt(2)), key());
            }
            if (done % 50 == 49) {
                expireAfter(0);
                openSession();
            }
        }
    }

    private String key() {
        return "k" + random.nextInt(KEYS);
    }

    private String put(String key) {
        return "put { key: '" + key + "' value: '" + String.valueOf(sequence).repeat(40) + "' ";
    }

    private void onKeys(String key) {
        long revision = DataRecord.modRevisionOf(shard.get(InternalKey.data(ShardFixture.utf8(key))));
        String increment = "increment { key: 'c" + key + "' delta: 1 }";
        String transfer = "checks { key: '%s' mod_revision: %d } writes { item { %s} } } writes { item { %s } }"
                .formatted(key, revision, put(key()), increment);
        switch (random.nextInt(12)) {
            case 0 -> send(Opcode.DELETE, ShardFixture.delete(key));
            case 1 -> send(Opcode.INCREMENT, ShardFixture.increment("c" + key, 1));
            case 2 ->
                send(
                        Opcode.COMPARE_AND_SET,
                        CompareAndSetOp.class,
                        "key: '%s' expected_revision: %d value: 'swapped'".formatted(key, revision));
            case 3 ->
                send(
                        Opcode.IDEMPOTENT,
                        IdempotentOp.class,
                        increment + " key_digest: '%016x'".formatted(random.nextLong()));
            case 4 -> send(Opcode.TXN, TxnOp.class, transfer);
            case 5 ->
                send(
                        Opcode.TXN,
                        TxnOp.class,
                        transfer
                                + " id { home: 3 session: %d sequence: %d } parts {}".formatted(session, sequence + 1));
            case 6 -> prepare(transfer);
            case 7 ->
                send(
                        Opcode.TXN,
                        TxnOp.class,
                        "writes { item { %s} } ttl_millis: %d }".formatted(put(key), 1_000 + random.nextInt(20_000)));
            case 8 -> {
                ByteString lease = TxnMessages.leaseId(
                        new Token(1),
                        send(Opcode.GRANT, GrantOp.class, "token: 1 ttl_millis: 9000")
                                .revision());
                send(
                        Opcode.SET_EXPIRY,
                        SetExpiryOp.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .setLease(lease)
                                .build());
            }
            case 9 -> send(Opcode.BATCH, BatchOp.class, "items { %s} } items { %s }".formatted(put(key), increment));
            default ->
                send(Opcode.PUT, ShardFixture.put(key, String.valueOf(sequence).repeat(40)));
        }
    }

    private void prepare(String transfer) {
        send(
                Opcode.PREPARE,
                PrepareOp.class,
                transfer + " id { home: 9 session: %d sequence: %d } floor: %d".formatted(session, sequence, sequence));
        if (shard.state().transactions().parts().size() > 4) {
            commitOne();
        }
    }

    void commitOne() {
        TransactionTable.Part part =
                shard.state().transactions().parts().iterator().next();
        send(
                Opcode.COMMIT,
                FinishOp.newBuilder()
                        .addParts(FinishOp.Part.newBuilder().setId(part.id()).setPrepareId(part.prepareId()))
                        .build());
    }

    private void inKeyspace(String name, String key) {
        long revision = DataRecord.modRevisionOf(shard.get(
                new KeyspaceKeys(KeyspaceMessages.tokenOf(name)).outer(InternalKey.data(ShardFixture.utf8(key)))));
        int lease = 1 + random.nextInt(8);
        String write = switch (random.nextInt(14)) {
            case 0 -> "txn { then { delete { start: '%s' end: '%s1' } } }".formatted(key, key);
            case 1, 2 ->
                "txn { conditions { span { start: '%s' } subject: MOD_REVISION number: %d } then { %s} } otherwise { %s} } }"
                        .formatted(key, revision, put(key()), put(key()));
            case 3, 4 -> "grant { lease: %d ttl_seconds: 6 }".formatted(lease);
            case 5, 6, 7 -> "txn { then { %s lease: %d } } }".formatted(put(key), lease);
            case 8 -> (random.nextInt(3) == 0 ? "revoke: " : "renew: ") + lease;
            case 9 -> "compact: " + revision;
            default -> "txn { then { %s} } }".formatted(put(key));
        };
        send(Opcode.KEYSPACE_WRITE, KeyspaceShard.operation(name, write));
    }

    /** Lets time pass, and proposes what the index by deadline asks for, as the leader does. */
    void expireAfter(long millis) {
        long now = shard.meta().shardTimeMillis() + millis;
        shard.state().setMeta(shard.meta().withShardTime(now));
        send(
                Opcode.EXPIRE_KEYS,
                ExpireKeysOp.newBuilder()
                        .addAllKeys(shard.records().keySet().stream()
                                .filter(key -> ExpiryIndex.deadlineOf(key) < now)
                                .map(ExpiryIndex::targetOf)
                                .toList())
                        .build());
    }
}
