package io.ringkv.shard;

import static io.ringkv.shard.ShardFixture.bytes;

import com.google.protobuf.MessageLite;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnId;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A shard at level 2 with one open session. Each method applies one entry. */
final class Level2Shard implements ShardView {
    static final io.ringkv.rpc.TokenRange RING = ShardMapMessages.toMessage(TokenRange.fullCircle());

    final ShardFixture fixture;
    final long session;
    private long sequence;

    Level2Shard() {
        this(TokenRange.fullCircle());
    }

    Level2Shard(TokenRange range) {
        fixture = ShardFixture.created(range);
        fixture.control(Opcode.SET_LEVEL, ShardFixture.level(2)).apply();
        session = fixture.openSession(1, SessionTable.MAX_IDLE_MILLIS);
    }

    private Level2Shard(ShardFixture fixture) {
        this.fixture = fixture;
        this.session = 0;
    }

    /** A shard that waits for a restore, and has no session. */
    static Level2Shard closed(int level) {
        ShardFixture fixture = new ShardFixture();
        fixture.control(
                        Opcode.CREATE_SHARD,
                        ShardFixture.createBody(TokenRange.fullCircle()).toBuilder()
                                .setLevel(level)
                                .setRestoreRevision(1L << 40)
                                .build())
                .apply();
        return new Level2Shard(fixture);
    }

    Level2Shard at(long millis) {
        fixture.at(millis);
        return this;
    }

    /** Takes the next sequence number, as a client does before it prepares. */
    TxnId reserve() {
        return TxnId.newBuilder()
                .setHome(ShardFixture.SHARD.value())
                .setSession(session)
                .setSequence(++sequence)
                .build();
    }

    OperationOutcome send(Opcode type, MessageLite body) {
        return type.inSession()
                ? send(++sequence, type, body)
                : published(fixture.control(type, body).applyOne());
    }

    OperationOutcome send(long number, Opcode type, MessageLite body) {
        return published(fixture.in(session, number, Math.max(1, number - 100), type, body.toByteArray())
                .applyOne());
    }

    private OperationOutcome published(OperationOutcome outcome) {
        fixture.state().transactions().publishReleases();
        return outcome;
    }

    OperationOutcome put(String key, String value) {
        return send(Opcode.PUT, ShardFixture.put(key, value));
    }

    OperationOutcome delete(String key) {
        return send(Opcode.DELETE, ShardFixture.delete(key));
    }

    OperationOutcome txn(TxnWrite.Builder... writes) {
        return send(
                Opcode.TXN,
                TxnOp.newBuilder()
                        .addAllWrites(
                                Stream.of(writes).map(TxnWrite.Builder::build).toList())
                        .build());
    }

    OperationOutcome prepare(TxnId id, List<TxnCheck> checks, TxnWrite.Builder... writes) {
        return send(
                Opcode.PREPARE,
                PrepareOp.newBuilder()
                        .setId(id)
                        .setFloor(1)
                        .addAllChecks(checks)
                        .addAllWrites(
                                Stream.of(writes).map(TxnWrite.Builder::build).toList())
                        .build());
    }

    OperationOutcome finish(Opcode type, TxnId id, long prepareId) {
        return send(
                type,
                FinishOp.newBuilder()
                        .addParts(FinishOp.Part.newBuilder().setId(id).setPrepareId(prepareId))
                        .build());
    }

    long retain() {
        return send(Opcode.RETAIN, RetainOp.getDefaultInstance()).revision();
    }

    static TxnWrite.Builder write(String key, String value) {
        return TxnWrite.newBuilder().setItem(ShardFixture.item(ShardFixture.put(key, value)));
    }

    static List<TxnCheck> read(String key, long modRevision) {
        return List.of(TxnCheck.newBuilder()
                .setKey(bytes(key))
                .setModRevision(modRevision)
                .build());
    }

    String value(String key) {
        return fixture.value(key);
    }

    /** The state as a replica has it that has loaded these records from a snapshot. */
    ShardState reloaded() {
        ShardState fresh = new ShardState();
        fixture.records().forEach((key, record) -> fresh.countRecord(key, null, record));
        return fresh;
    }

    @Override
    public ShardMeta meta() {
        return fixture.meta();
    }

    @Override
    public ShardSummary summary() {
        return fixture.state().summary();
    }

    @Override
    public byte @Nullable [] record(byte[] key) {
        return fixture.records().get(key);
    }

    @Override
    public StoreCursor reverseCursor(byte[] from, byte[] end) {
        return cursorOf(fixture.records()
                .subMap(from, true, end, false)
                .descendingMap()
                .entrySet()
                .iterator());
    }

    @Override
    public StoreCursor cursor(byte[] from, byte @Nullable [] end) {
        return cursorOf(fixture.records().tailMap(from, true).entrySet().stream()
                .takeWhile(each -> end == null || Arrays.compareUnsigned(each.getKey(), end) < 0)
                .iterator());
    }

    private static StoreCursor cursorOf(Iterator<Map.Entry<byte[], byte[]>> rest) {
        return new StoreCursor() {
            private Map.Entry<byte[], byte[]> current = Map.entry(new byte[0], new byte[0]);

            @Override
            public boolean next() {
                boolean moves = rest.hasNext();
                current = moves ? rest.next() : current;
                return moves;
            }

            @Override
            public byte[] key() {
                return current.getKey();
            }

            @Override
            public byte[] record() {
                return current.getValue();
            }
        };
    }
}
