package io.ringkv.store.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.LoadOp;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardFixture;
import io.ringkv.store.storage.MemoryStoreProvider;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Invariant: the runs of a replica stay bounded, however slow the merges in the background are, and without a leader's
 * delays.
 */
final class EngineStallTest {
    @Test
    void aReplicaWhoseMergesNeverGetTheirTurnMergesBeforeItApplies(@TempDir Path directory) throws Exception {
        try (EngineFixture fixture =
                new EngineFixture(directory, new MemoryStoreProvider(), EngineFixture.NO_BUDGET, 1, 1)) {
            apply(
                    fixture,
                    Opcode.CREATE_SHARD,
                    ShardFixture.createBody(TokenRange.fullCircle()).toBuilder()
                            .setLevel(4)
                            .setRestoreRevision(1_000));
            int mostRuns = 0;
            for (int version = 1; version <= 120; version++) {
                apply(
                        fixture,
                        Opcode.LOAD,
                        LoadOp.newBuilder()
                                .addEntries(Entry.newBuilder()
                                        .setKey(ByteString.copyFromUtf8("key" + version % 7))
                                        .setCreateRevision(1)
                                        .setModRevision(version)
                                        .setVersion(version)));
                mostRuns = Math.max(
                        mostRuns, fixture.budget.stores().get(0).layout().runs());
            }

            assertThat(mostRuns).isBetween(48, 49);
            fixture.assertEqualsModel();
        }
    }

    private static void apply(EngineFixture fixture, Opcode type, MessageLite.Builder body)
            throws EngineFailedException {
        byte[] entry = fixture.model.control(type, body.build()).entry();
        fixture.model.apply(entry);
        fixture.engine.apply(new Position(1, fixture.next++), entry);
    }
}
