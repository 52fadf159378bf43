package io.ringkv.lab.sabotage.hook;

import io.ringkv.shard.Position;
import io.ringkv.store.engine.EngineFailedException;
import io.ringkv.store.engine.EngineStats;
import io.ringkv.store.engine.EntryOutcome;
import io.ringkv.store.engine.ReplicaDigests;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.SnapshotFile;
import io.ringkv.store.engine.StoreStatus;
import io.ringkv.store.read.ShardReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** An engine that delegates to another. Each subclass introduces one bug. */
public class ForwardingEngine implements ShardEngine {
    private final ShardEngine real;

    public ForwardingEngine(ShardEngine real) {
        this.real = real;
    }

    @Override
    public Position applied() {
        return real.applied();
    }

    @Override
    public ShardReader reader() {
        return real.reader();
    }

    @Override
    public @Nullable EntryOutcome apply(Position position, byte[] entry) throws EngineFailedException {
        return real.apply(position, entry);
    }

    @Override
    public void advance(Position position) throws EngineFailedException {
        real.advance(position);
    }

    @Override
    public CompletableFuture<SnapshotFile> snapshot(Path directory, boolean isSpare) throws EngineFailedException {
        return real.snapshot(directory, isSpare);
    }

    @Override
    public void pause() {
        real.pause();
    }

    @Override
    public void load(SnapshotFile snapshot) throws IOException, EngineFailedException {
        real.load(snapshot);
    }

    @Override
    public CompletableFuture<Void> shrinkStore() {
        return real.shrinkStore();
    }

    @Override
    public void giveUpSnapshot() {
        real.giveUpSnapshot();
    }

    @Override
    public boolean isHeldUp() {
        return real.isHeldUp();
    }

    @Override
    public long writeDelayNanos(int entryBytes) {
        return real.writeDelayNanos(entryBytes);
    }

    @Override
    public StoreStatus storeStatus() {
        return real.storeStatus();
    }

    @Override
    public void tick() {
        real.tick();
    }

    @Override
    public List<Long> idleSessions(long shardTimeMillis, int limit) {
        return real.idleSessions(shardTimeMillis, limit);
    }

    @Override
    public void configure(byte[] configuration) {
        real.configure(configuration);
    }

    @Override
    public EngineStats stats() {
        return real.stats();
    }

    @Override
    public ReplicaDigests digests() {
        return real.digests();
    }

    @Override
    public @Nullable String failure() {
        return real.failure();
    }

    @Override
    public boolean isDamaged() {
        return real.isDamaged();
    }

    @Override
    public void close() {
        real.close();
    }
}
