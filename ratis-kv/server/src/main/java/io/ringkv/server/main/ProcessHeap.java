package io.ringkv.server.main;

import io.ringkv.memory.MemoryBudget;
import io.ringkv.rpc.MemoryUse;
import io.ringkv.server.agent.ServerVitals;
import io.ringkv.server.replica.host.RatisReplicaHost;
import io.ringkv.store.engine.budget.WriteBufferBudget;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;

/**
 * Reports the heap usage of this JVM as seen by the garbage collector, which servers in one JVM share, and one server's
 * use of its memory budget. Thread-safe.
 */
final class ProcessHeap implements ServerVitals.Heap {
    private final MemoryBudget budget;
    private final RatisReplicaHost host;
    private final WriteBufferBudget writeBuffers;

    ProcessHeap(MemoryBudget budget, RatisReplicaHost host, WriteBufferBudget writeBuffers) {
        this.budget = budget;
        this.host = host;
        this.writeBuffers = writeBuffers;
    }

    @Override
    public long maxBytes() {
        return Runtime.getRuntime().maxMemory();
    }

    @Override
    public long liveBytes() {
        long live = 0;
        for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
            MemoryUsage usage = pool.getType() == MemoryType.HEAP ? pool.getCollectionUsage() : null;
            live += usage == null ? 0 : usage.getUsed();
        }
        return live;
    }

    @Override
    public MemoryUse use() {
        int replicas = host.replicaCount();
        return MemoryUse.newBuilder()
                .setBudgetBytes(budget.heapBytes())
                .setReplicas(replicas)
                .setReplicasMax(budget.replicasMax())
                .setLimitedByDirectMemory(budget.isLimitedByDirectMemory())
                .setReplicaHeapBytes(replicas * MemoryBudget.REPLICA_HEAP_BYTES)
                .setReplicaDirectBytes(replicas * MemoryBudget.REPLICA_DIRECT_BYTES)
                .setLogCacheBytes(host.logCacheBytes())
                .setLogCacheMaxBytes(budget.logCacheBytes())
                .setWriteBufferBytes(writeBuffers.usedBytes())
                .setWriteBufferMaxBytes(writeBuffers.limitBytes())
                .build();
    }
}
