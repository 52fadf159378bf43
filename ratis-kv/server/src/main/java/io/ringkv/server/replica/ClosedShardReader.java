package io.ringkv.server.replica;

import io.ringkv.common.id.ClientId;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardSummary;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.read.ScanPage;
import io.ringkv.store.read.ScanRange;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.read.StoredRecord;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The reader of a replica that is not open and therefore has no state. */
final class ClosedShardReader implements ShardReader {
    static final ClosedShardReader INSTANCE = new ClosedShardReader();

    private ClosedShardReader() {}

    private static EngineClosedException closed() {
        return new EngineClosedException("The replica is not open.");
    }

    @Override
    public @Nullable StoredRecord get(byte[] key) {
        throw closed();
    }

    @Override
    public @Nullable List<@Nullable StoredRecord> multiGet(List<byte[]> keys, long byteLimit) {
        throw closed();
    }

    @Override
    public @Nullable List<@Nullable StoredRecord> multiGetFromMemory(List<byte[]> keys, long byteLimit) {
        throw closed();
    }

    @Override
    public ScanPage scan(ScanRange range) {
        throw closed();
    }

    @Override
    public @Nullable ShardMeta meta() {
        return null;
    }

    @Override
    public @Nullable ClientId sessionOwner(long session) {
        throw closed();
    }

    @Override
    public long appliedIndex() {
        return -1;
    }

    @Override
    public ShardSummary summary() {
        throw closed();
    }

    @Override
    public <T> T query(Function<ShardView, T> query) {
        throw closed();
    }
}
