package io.ringkv.lab.sabotage;

import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.wire.Opcode;
import io.ringkv.lab.sabotage.hook.EntryRule;
import io.ringkv.rpc.BatchOp;
import io.ringkv.rpc.CompareAndSetOp;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.PutOp;
import io.ringkv.shard.ClientSession;
import io.ringkv.shardlog.EntryEncoder;
import io.ringkv.shardlog.OperationCursor;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Sabotages that apply the operations of the log incorrectly. */
final class WrongApplying {
    private static final long LATE_MILLIS = 1_000;
    private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final int SKIPPED = 50;

    private WrongApplying() {}

    /** Every request is taken for a new one, and nothing is known of earlier ones. */
    static EntryRule withoutSessionTable() {
        return (place, to) -> {
            OperationCursor operation = place.operation();
            EntryRule.copy(operation, operation.session(), place.number(), place.number(), to);
        };
    }

    /** A batch ends after the first half of its items. */
    static EntryRule halfBatches() {
        return (place, to) -> {
            OperationCursor operation = place.operation();
            if (operation.type() == Opcode.BATCH) {
                BatchOp batch = read(() -> BatchOp.parseFrom(EntryRule.body(operation)));
                BatchOp half = batch.toBuilder()
                        .clearItems()
                        .addAllItems(batch.getItemsList().subList(0, (batch.getItemsCount() + 1) / 2))
                        .build();
                EntryRule.replace(operation, Opcode.BATCH, half.toByteArray(), to);
            } else {
                EntryRule.copy(operation, to);
            }
        };
    }

    /** A change that expects a revision is made whatever the revision is. */
    static EntryRule withoutRevisionCheck() {
        return (place, to) -> {
            OperationCursor operation = place.operation();
            if (operation.type() == Opcode.COMPARE_AND_SET) {
                CompareAndSetOp change = read(() -> CompareAndSetOp.parseFrom(EntryRule.body(operation)));
                if (change.hasExpectedRevision()) {
                    writeUnconditionally(operation, change, to);
                    return;
                }
            }
            EntryRule.copy(operation, to);
        };
    }

    private static void writeUnconditionally(OperationCursor operation, CompareAndSetOp change, EntryEncoder to) {
        if (change.getDelete()) {
            byte[] body = DeleteOp.newBuilder().setKey(change.getKey()).build().toByteArray();
            EntryRule.replace(operation, Opcode.DELETE, body, to);
        } else {
            byte[] body = PutOp.newBuilder()
                    .setKey(change.getKey())
                    .setValue(change.getValue())
                    .build()
                    .toByteArray();
            EntryRule.replace(operation, Opcode.PUT, body, to);
        }
    }

    /** A write that is a second old by the clock of the replica that applies it is not made any more. */
    static EntryRule withOwnClock() {
        return (place, to) -> {
            OperationCursor operation = place.operation();
            boolean late = System.currentTimeMillis() - place.header().wallTimeMillis() > LATE_MILLIS;
            if (late && operation.type().isWrite()) {
                EntryRule.refuse(operation, to);
            } else {
                EntryRule.copy(operation, to);
            }
        };
    }

    /** One write of fifty is not made. */
    static EntryRule withGaps() {
        return (place, to) -> {
            OperationCursor operation = place.operation();
            boolean known = operation.type().isWrite() && !operation.opening();
            if (known && operation.sequence() % SKIPPED == 0) {
                EntryRule.refuse(operation, to);
            } else {
                EntryRule.copy(operation, to);
            }
        };
    }

    /** Sessions that rest for a quarter of a second are forgotten, by the clock of the replica that applies. */
    static EntryRule withOwnExpiry() {
        Map<Long, Long> used = new HashMap<>();
        Set<Long> forgotten = new HashSet<>();
        Map<ClientId, Long> opened = new HashMap<>();
        Map<ClientId, Long> lives = new HashMap<>();
        return (place, to) -> {
            OperationCursor operation = place.operation();
            long now = System.nanoTime();
            if (operation.opening()) {
                ClientId client = new ClientId(operation.clientHigh(), operation.clientLow());
                Long before = opened.put(client, now);
                if (before != null && now - before > IDLE_NANOS) {
                    lives.merge(client, 1L, Long::sum);
                }
                to.addOpening(
                        operation.type(),
                        operation.clientHigh(),
                        operation.clientLow() + lives.getOrDefault(client, 0L),
                        operation.idleMillis(),
                        operation.sequence(),
                        operation.floor(),
                        operation.array(),
                        operation.bodyOffset(),
                        operation.bodyLength());
            } else if (operation.type().inSession()) {
                Long before = used.put(operation.session(), now);
                if (before != null && now - before > IDLE_NANOS) {
                    forgotten.add(operation.session());
                }
                long session = forgotten.contains(operation.session()) ? Long.MAX_VALUE : operation.session();
                EntryRule.copy(operation, session, operation.sequence(), operation.floor(), to);
            } else {
                EntryRule.copy(operation, to);
            }
        };
    }

    /** What was written before the replica was opened is applied, and then once more as if it were new. */
    static EntryRule twiceAfterOpening() {
        long opened = System.currentTimeMillis();
        return (place, to) -> {
            OperationCursor operation = place.operation();
            EntryRule.copy(operation, to);
            boolean isReplayed = place.header().wallTimeMillis() < opened;
            if (isReplayed && operation.type().isWrite() && !operation.opening()) {
                long unused = operation.floor() + ClientSession.WINDOW - 1;
                EntryRule.copy(operation, operation.session(), unused, operation.floor(), to);
            }
        };
    }

    private interface Reading<T> {
        T read() throws InvalidProtocolBufferException;
    }

    private static <T> T read(Reading<T> reading) {
        try {
            return reading.read();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("the lab sends no such operation", e);
        }
    }
}
