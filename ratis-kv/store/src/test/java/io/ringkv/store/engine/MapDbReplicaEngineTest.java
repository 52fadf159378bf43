package io.ringkv.store.engine;

import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;

class MapDbReplicaEngineTest extends ReplicaEngineContract {
    @Override
    StoreProvider stores() {
        return new MapDbStoreProvider(new MapDbOptions(1 << 20, 0));
    }
}
