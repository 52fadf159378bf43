package io.ringkv.server.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.server.raft.OpenedReplica;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardFixture;
import io.ringkv.store.engine.ReplicaEngines;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.budget.DiskReserve;
import io.ringkv.store.engine.budget.EngineServices;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.engine.budget.WriteBufferBudget;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The files of a replica are of different moments. Each entry after the first puts a key, so a state has as many keys
 * as its index says.
 */
class ReplicaReplayTest {
    private static final int LAST = 11;
    private static final int STORED = 8;
    private static final byte[] UNAPPLIABLE = {1, 2, 3};

    private final ReplicaEngines engines = new ReplicaEngines(new EngineServices(
            new MapDbStoreProvider(MapDbOptions.DEFAULTS),
            Runnable::run,
            new DiskReserve(),
            new WriteBufferBudget(1L << 30),
            EngineSettings.DEFAULTS));
    private final List<byte[]> log = new ArrayList<>();

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @BeforeEach
    void storeAPartOfTheLog() throws Exception {
        ShardFixture shard = new ShardFixture();
        log.add(shard.control(Opcode.CREATE_SHARD, ShardFixture.createBody(TokenRange.fullCircle()))
                .entry());
        for (int index = 1; index <= LAST; index++) {
            shard.opening(index, 1, ShardFixture.put("key" + index, "value"));
            log.add(shard.entry());
        }
        ShardEngine engine =
                engines.open(ShardFixture.SHARD, 1, OpenedReplica.engineDirectory(replica()), position -> true);
        try {
            for (int index = 0; index <= STORED; index++) {
                engine.apply(new Position(1, index), log.get(index));
            }
        } finally {
            engine.close();
        }
    }

    @Test
    void takesAStoreThatIsLaterThanAnIntactLog() throws IOException {
        assertThat(replay(log.subList(0, 5), STORED).damage()).isNull();
    }

    @Test
    void continuesFromAStoreThatIsLaterThanAnEntryThatFails() throws IOException {
        log.set(4, UNAPPLIABLE);

        assertThat(replay(log, LAST).damage()).isNull();
    }

    @Test
    void endsBeforeAnEntryThatFailsAfterSuchAStore() throws IOException {
        log.set(4, UNAPPLIABLE);
        log.set(STORED + 2, UNAPPLIABLE);

        assertThat(replay(log, STORED + 1).damage()).contains("after entry " + (STORED + 1));
    }

    private Path replica() {
        return directory.resolve("replica");
    }

    private DumpedReplica replay(List<byte[]> entries, int expectedIndex) throws IOException {
        write(entries);
        List<Path> manifests = new ReplicaRemains(replica(), replica()).manifests();
        try (ReplicaReplay replay =
                new ReplicaReplay(replica(), manifests, engines, directory.resolve("scratch"), shard -> true)) {
            DumpedReplica found = Objects.requireNonNull(replay.run(replica()));
            assertThat(found.index()).isEqualTo(expectedIndex);
            assertThat(found.keys()).isEqualTo(expectedIndex);
            return found;
        }
    }

    private void write(List<byte[]> entries) throws IOException {
        File segment = Files.createDirectories(replica().resolve("current"))
                .resolve("log_inprogress_0")
                .toFile();
        try (SegmentedRaftLogOutputStream out = new SegmentedRaftLogOutputStream(
                segment, false, 1 << 20, 1 << 10, ByteBuffer.allocateDirect(64 << 10))) {
            for (int index = 0; index < entries.size(); index++) {
                out.write(LogEntryProto.newBuilder()
                        .setTerm(1)
                        .setIndex(index)
                        .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                                .setLogData(ByteString.copyFrom(entries.get(index))))
                        .build());
            }
        }
    }
}
