package io.ringkv.lab.sabotage.hook;

import io.ringkv.common.id.ShardId;
import io.ringkv.server.main.ServerParts;
import io.ringkv.shard.Position;
import io.ringkv.store.engine.ReplicaEngines;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.ShardEngines;
import io.ringkv.store.engine.SnapshotFile;
import io.ringkv.store.engine.budget.EngineServices;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.table.StoreCounters;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** An engine factory that wraps each engine it opens. It reuses no store, so the engines load their snapshots. */
public class ForwardingEngines implements ShardEngines {
    private final ShardEngines real;
    private final UnaryOperator<ShardEngine> around;

    ForwardingEngines(ShardEngines real, UnaryOperator<ShardEngine> around) {
        this.real = real;
        this.around = around;
    }

    /** A server whose engines have something around them. */
    public static ServerParts server(UnaryOperator<ShardEngine> around) {
        return new ServerParts() {
            @Override
            public ShardEngines engines(EngineServices services) {
                return new ForwardingEngines(new ReplicaEngines(services), around);
            }
        };
    }

    @Override
    public ShardEngine open(ShardId shard, int incarnation, Path directory, Predicate<Position> known)
            throws IOException {
        return around.apply(real.open(shard, incarnation, directory, position -> false));
    }

    @Override
    public EngineSettings settings() {
        return real.settings();
    }

    @Override
    public Executor prefetch() {
        return real.prefetch();
    }

    @Override
    public StoreProvider stores() {
        return real.stores();
    }

    @Override
    public void verify(ShardId shard, int incarnation, SnapshotFile snapshot) throws IOException {
        real.verify(shard, incarnation, snapshot);
    }

    @Override
    public StoreCounters counters() {
        return real.counters();
    }
}
