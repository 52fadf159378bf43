package io.ringkv.store.engine;

import io.ringkv.store.storage.MemoryStoreProvider;
import io.ringkv.store.storage.StoreProvider;

class MemoryReplicaEngineTest extends ReplicaEngineContract {
    @Override
    StoreProvider stores() {
        return new MemoryStoreProvider();
    }
}
