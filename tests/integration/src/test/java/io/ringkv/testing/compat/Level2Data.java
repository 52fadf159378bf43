package io.ringkv.testing.compat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.IncrementResult;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.KeyValue;
import io.ringkv.client.LeaseId;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.OpenOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.TxnId;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.testing.cluster.LongTimeouts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** The content of the stored-data fixtures that needs feature level 2. */
final class Level2Data {
    /** The keys of transactions that were in progress when the cluster was killed. */
    static final String INTERRUPTED = "interrupted/";

    static final String COMMITTED = INTERRUPTED + "committed";
    static final String UNDECIDED = INTERRUPTED + "undecided";

    /** A shard aborts an undecided part after this time. */
    private static final Duration OVERDUE = Duration.ofSeconds(1);

    private Level2Data() {}

    static void write(RingKvClient async, String prefix) {
        BlockingRingKvClient client = async.blocking();
        LeaseId lease = async.leases().grant(Duration.ofHours(1)).join();
        client.put(prefix + "/ttl", "a month", LongTimeouts.WRITE.withTtl(Duration.ofDays(30)));
        client.put(prefix + "/leased", "an hour", LongTimeouts.WRITE.withLease(lease));
        incrementOnce(client, prefix);
        Collection<String> keys = StoredData.keyOnEachShard(client, prefix + "/txn");
        client.transact(transaction -> {
            keys.forEach(key -> transaction.put(Bytes.utf8(key), Bytes.utf8("together")));
            return keys;
        });
    }

    private static IncrementResult incrementOnce(BlockingRingKvClient client, String prefix) {
        return client.increment(prefix + "/once", 1, LongTimeouts.WRITE.withIdempotencyKey(Bytes.utf8(prefix)));
    }

    /** The TTLs, leases, history and idempotent results of each round of writes. */
    static List<String> describe(RingKvClient async) {
        BlockingRingKvClient client = async.blocking();
        List<String> lines = new ArrayList<>();
        async.leases().list().join().forEach(lease -> lines.add("lease " + lease.id() + " " + lease.ttl()));
        for (String prefix : List.of("early", "killed", "stopped")) {
            if (client.get(prefix + "/once").entry().isEmpty()) {
                continue;
            }
            lines.add(prefix + " has whole days left: "
                    + client.expiry(Bytes.utf8(prefix + "/ttl"))
                            .flatMap(KeyExpiry::remaining)
                            .orElseThrow()
                            .minusHours(1)
                            .toDays());
            lines.add(prefix + " has lease "
                    + client.expiry(Bytes.utf8(prefix + "/leased"))
                            .flatMap(KeyExpiry::lease)
                            .orElseThrow());
            IncrementResult retry = incrementOnce(client, prefix);
            lines.add(prefix + " counted " + retry.value() + " at " + retry.revision());
            KeyValue overwritten = client.get(prefix + "/0").entry().orElseThrow();
            lines.add(prefix + " was "
                    + client.getAt(overwritten.key(), overwritten.createRevision())
                            .orElseThrow()
                            .value()
                            .toUtf8());
            lines.add(prefix + " has changes of a deleted key: "
                    + client.history(Bytes.utf8(prefix + "/2"), 10).changes().size());
        }
        return lines.stream().sorted().toList();
    }

    /**
     * Prepares two transactions on shard 2, commits one of them at its home, shard 1, and kills the processes at once.
     */
    static void killDuringTransactions(BlockingRingKvClient client, List<ProcessHandle> processes) {
        List<String> committed = List.copyOf(StoredData.keyOnEachShard(client, COMMITTED));
        String undecided =
                List.copyOf(StoredData.keyOnEachShard(client, UNDECIDED)).get(1);
        OpenOp open = OpenOp.newBuilder()
                .setClientId(ByteString.copyFromUtf8("the interrupted!"))
                .build();
        long session = execute(client, request(1, OperationType.OPERATION_TYPE_OPEN, open))
                .getSession();
        TxnId id =
                TxnId.newBuilder().setHome(1).setSession(session).setSequence(1).build();
        TxnOp.Builder commit = TxnOp.newBuilder().setId(id).addWrites(put(committed.get(0)));

        long startNanos = System.nanoTime();
        commit.addPartsBuilder().setShard(2).setPrepareId(prepare(client, id, committed.get(1)));
        prepare(client, id.toBuilder().setSequence(2).build(), undecided);
        execute(
                client,
                request(1, OperationType.OPERATION_TYPE_TXN, commit.build())
                        .setSession(session)
                        .setSequence(1)
                        .setFloor(1));
        processes.forEach(ProcessHandle::destroyForcibly);
        if (System.nanoTime() - startNanos > OVERDUE.toNanos()) {
            throw new IllegalStateException(
                    "The servers had time to abort the transaction. Record on an idle machine.");
        }
    }

    private static long prepare(BlockingRingKvClient client, TxnId id, String key) {
        PrepareOp prepare =
                PrepareOp.newBuilder().setId(id).setFloor(1).addWrites(put(key)).build();
        return execute(client, request(2, OperationType.OPERATION_TYPE_PREPARE, prepare))
                .getRevision();
    }

    private static TxnWrite put(String key) {
        TxnWrite.Builder write = TxnWrite.newBuilder();
        write.getItemBuilder()
                .getPutBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8("1"));
        return write.build();
    }

    private static Request.Builder request(int shard, OperationType type, MessageLite body) {
        return Request.newBuilder()
                .setShard(shard)
                .setIncarnation(1)
                .setType(type)
                .setBody(body.toByteString());
    }

    private static Reply execute(BlockingRingKvClient client, Request.Builder request) {
        Reply reply = StoredData.execute(client, request.build());
        if (reply.getCode() != 0) {
            throw new IllegalStateException(request + " was refused: " + reply);
        }
        return reply;
    }
}
