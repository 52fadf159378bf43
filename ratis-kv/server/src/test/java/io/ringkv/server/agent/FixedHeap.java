package io.ringkv.server.agent;

import io.ringkv.rpc.MemoryUse;

/** Of 100 bytes, 40 are in use. */
final class FixedHeap implements ServerVitals.Heap {
    @Override
    public long maxBytes() {
        return 100;
    }

    @Override
    public long liveBytes() {
        return 40;
    }

    @Override
    public MemoryUse use() {
        return MemoryUse.getDefaultInstance();
    }
}
