package io.ringkv.shard;

import static io.ringkv.shard.Level2Shard.write;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.GrantOp;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.IdempotentOp;
import io.ringkv.rpc.SplitShard;
import io.ringkv.rpc.TxnId;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnPart;
import io.ringkv.shardlog.proto.SplitBeginOp;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Pins the bytes of the records of level 2. Replicas of different releases must compute the same digests: never change
 * them.
 */
class Level2RecordsTest {
    private final Level2Shard shard = new Level2Shard().at(1_000);

    @Test
    void recordsOfEveryKindKeepTheirEncoding() {
        shard.retain();
        ByteString lease = TxnMessages.leaseId(
                new Token(7),
                shard.send(
                                Opcode.GRANT,
                                GrantOp.newBuilder()
                                        .setToken(7)
                                        .setTtlMillis(5_000)
                                        .build())
                        .revision());
        shard.put("a\0", "old");
        shard.txn(write("a\0", "ttl").setTtlMillis(2_000), write("b", "leased").setLease(lease));
        TxnId id = shard.reserve();
        long prepareId = shard.prepare(id, Level2Shard.read("c", 0), write("d", "prepared"))
                .revision();
        shard.send(
                id.getSequence(),
                Opcode.TXN,
                TxnOp.newBuilder()
                        .setId(id)
                        .addParts(TxnPart.newBuilder().setShard(4).setPrepareId(9))
                        .build());
        String withPart = shard.fixture.state().digest().toString();

        shard.finish(Opcode.COMMIT, id, prepareId);
        long hold = shard.send(Opcode.HOLD, HoldOp.getDefaultInstance()).revision();
        shard.send(
                Opcode.SPLIT_BEGIN,
                SplitBeginOp.newBuilder()
                        .setSplit(SplitShard.newBuilder().setToken(1).setChildShard(8))
                        .setReplicaEpoch(1)
                        .setHold(hold)
                        .build());
        shard.send(
                Opcode.IDEMPOTENT,
                IdempotentOp.newBuilder()
                        .setPut(ShardFixture.put("e", "once"))
                        .setKeyDigest(lease)
                        .build());

        assertThat(shard.fixture.records().keySet().stream()
                        .map(key -> key[0] + "/" + key[1])
                        .distinct())
                .containsExactly("1/0", "2/0", "2/1", "4/0", "5/0", "6/0", "7/0", "7/1", "8/0", "8/1", "9/0");
        assertThat(List.of(withPart, shard.fixture.state().digest().toString()))
                .containsExactly("797c68254158d63ea2cd2ea5915d651c", "80a6ae9f6e967173793fa0bd3e1636d7");
    }
}
