package io.ringkv.shard;

import static io.ringkv.shard.ShardFixture.bytes;
import static io.ringkv.shard.ShardFixture.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.EndRestoreOp;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.LoadOp;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RestoreOperationsTest {
    private static final long REVISION = 1L << 40;
    private static final Entry ENTRY = Entry.newBuilder()
            .setKey(bytes("key"))
            .setValue(bytes("restored"))
            .setCreateRevision(5)
            .setModRevision(9)
            .setVersion(3)
            .setExpiresAt(1_000_007)
            .build();

    private final ShardFixture shard = closed(TokenRange.fullCircle());

    private static ShardFixture closed(TokenRange range) {
        ShardFixture fixture = new ShardFixture();
        fixture.control(
                        Opcode.CREATE_SHARD,
                        ShardFixture.createBody(range).toBuilder()
                                .setLevel(2)
                                .setRestoreRevision(REVISION)
                                .build())
                .apply();
        return fixture;
    }

    @Test
    void aClosedShardRefusesUsers() {
        List<OperationOutcome> outcomes = shard.opening(1, 1, put("key", "early"))
                .control(Opcode.OPEN, ShardFixture.open(1, 0))
                .control(Opcode.HOLD, HoldOp.getDefaultInstance())
                .apply();

        assertThat(outcomes).extracting(OperationOutcome::code).containsOnly(ErrorCode.RESTORING);
        assertThat(shard.records()).isEmpty();
        assertThat(shard.meta().revision()).isEqualTo(REVISION);
    }

    @Test
    void aRepeatedLoadChangesNothing() {
        assertThat(load(shard, ENTRY)).isEqualTo(ErrorCode.OK);
        Digest once = shard.state().digest();

        assertThat(load(shard, ENTRY)).isEqualTo(ErrorCode.OK);

        assertThat(shard.record("key").toEntry(ShardFixture.utf8("key"), true)).isEqualTo(ENTRY);
        assertThat(shard.state().digest()).isEqualTo(once).isEqualTo(shard.recomputedDigest());
    }

    @Test
    void aLateLoadOrEndOverwritesNothing() {
        load(shard, ENTRY);
        end(1_000_000);
        OperationOutcome written = shard.opening(1, 1, put("key", "newer")).applyOne();

        assertThat(load(shard, ENTRY)).isEqualTo(ErrorCode.RESTORE_ENDED);
        end(2_000_000);

        assertThat(written.revision()).isGreaterThan(REVISION);
        assertThat(shard.value("key")).isEqualTo("newer");
        assertThat(shard.meta().shardTimeMillis()).isEqualTo(1_000_000);
    }

    @Test
    void loadsAllEntriesOrNone() {
        Entry other = ENTRY.toBuilder().setKey(bytes("other")).build();
        Token token = KeyHash.token(ShardFixture.utf8("key"));
        ShardFixture narrow = closed(new TokenRange(new Token(token.bits() - 1), token));

        assertThat(load(narrow, ENTRY, other)).isEqualTo(ErrorCode.NOT_RESPONSIBLE);
        for (Entry.Builder invalid : List.of(
                other.toBuilder().setModRevision(REVISION),
                other.toBuilder().setModRevision(4),
                other.toBuilder().setCreateRevision(0),
                other.toBuilder().setVersion(0),
                other.toBuilder().setExpiresAt(-1),
                other.toBuilder().setLease(bytes("0123456789abcdef")))) {
            assertThat(load(shard, ENTRY, invalid.build())).isEqualTo(ErrorCode.INVALID_ARGUMENT);
        }

        assertThat(narrow.records()).isEmpty();
        assertThat(shard.records()).isEmpty();
    }

    private static ErrorCode load(ShardFixture into, Entry... entries) {
        return into.control(
                        Opcode.LOAD,
                        LoadOp.newBuilder().addAllEntries(List.of(entries)).build())
                .applyOne()
                .code();
    }

    private void end(long shardTimeMillis) {
        shard.control(
                        Opcode.END_RESTORE,
                        EndRestoreOp.newBuilder()
                                .setShardTimeMillis(shardTimeMillis)
                                .build())
                .apply();
    }
}
