package io.ringkv.lab.sabotage.hook;

import io.ringkv.common.id.ClientId;
import io.ringkv.server.main.ServerParts;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardSummary;
import io.ringkv.store.feed.ReplicaFeed;
import io.ringkv.store.read.ScanPage;
import io.ringkv.store.read.ScanRange;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.read.StoredRecord;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A reader that delegates to another. Each subclass introduces one bug. */
public class ForwardingReader implements ShardReader {
    private final ShardReader real;

    public ForwardingReader(ShardReader real) {
        this.real = real;
    }

    /** A server that wraps the reader of each replica. */
    public static ServerParts server(UnaryOperator<ShardReader> around) {
        return ForwardingEngines.server(engine -> {
            ShardReader reader = around.apply(engine.reader());
            return new ForwardingEngine(engine) {
                @Override
                public ShardReader reader() {
                    return reader;
                }
            };
        });
    }

    @Override
    public @Nullable StoredRecord get(byte[] key) {
        return real.get(key);
    }

    @Override
    public @Nullable List<@Nullable StoredRecord> multiGet(List<byte[]> keys, long byteLimit) {
        return real.multiGet(keys, byteLimit);
    }

    @Override
    public @Nullable List<@Nullable StoredRecord> multiGetFromMemory(List<byte[]> keys, long byteLimit) {
        return real.multiGetFromMemory(keys, byteLimit);
    }

    @Override
    public ScanPage scan(ScanRange range) {
        return real.scan(range);
    }

    @Override
    public @Nullable ShardMeta meta() {
        return real.meta();
    }

    @Override
    public @Nullable ClientId sessionOwner(long session) {
        return real.sessionOwner(session);
    }

    @Override
    public long appliedIndex() {
        return real.appliedIndex();
    }

    @Override
    public ShardSummary summary() {
        return real.summary();
    }

    @Override
    public <T> T query(Function<ShardView, T> query) {
        return real.query(query);
    }

    @Override
    public <T> @Nullable T queryHeap(Function<ShardView, T> query) {
        return real.queryHeap(query);
    }

    @Override
    public ReplicaFeed.@Nullable Page readFeed(long after, long throughMax) {
        return real.readFeed(after, throughMax);
    }

    @Override
    public long feedBytes() {
        return real.feedBytes();
    }

    @Override
    public ShardReader ignoringLocks() {
        return real.ignoringLocks();
    }
}
