package io.ringkv.bench;

import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rhea.client.DefaultRheaKVStore;
import com.alipay.sofa.jraft.rhea.options.PlacementDriverOptions;
import com.alipay.sofa.jraft.rhea.options.RegionEngineOptions;
import com.alipay.sofa.jraft.rhea.options.RheaKVStoreOptions;
import com.alipay.sofa.jraft.rhea.options.RocksDBOptions;
import com.alipay.sofa.jraft.rhea.options.StoreEngineOptions;
import com.alipay.sofa.jraft.rhea.storage.RocksRawKVStore;
import com.alipay.sofa.jraft.storage.impl.RocksDBLogStorage;
import com.alipay.sofa.jraft.util.StorageOptionsFactory;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.RocksDB;

/**
 * Runs one RheaKV server, which ships as a library only. It has one region, shared timers and otherwise the default
 * settings: the Raft log is synced before the acknowledgement, and the state is in RocksDB.
 */
public final class RheaKvServer {
    static final long REGION = 1;

    private RheaKvServer() {}

    /**
     * Arguments: own address, the addresses of all servers, data directory, and optionally the memory limit in bytes.
     */
    public static void main(String[] args) throws InterruptedException {
        RegionEngineOptions engine = new RegionEngineOptions();
        engine.setRegionId(REGION);
        RocksDBOptions state = new RocksDBOptions();
        state.setDbPath(args[2] + "/state");
        // By default each region has four timer threads that wake every millisecond, even when it is idle.
        NodeOptions nodes = args.length > 3 ? fitMemory(Long.parseLong(args[3])) : new NodeOptions();
        nodes.setSharedElectionTimer(true);
        nodes.setSharedVoteTimer(true);
        nodes.setSharedStepDownTimer(true);
        nodes.setSharedSnapshotTimer(true);
        nodes.setSharedTimerPool(true);
        StoreEngineOptions store = new StoreEngineOptions();
        store.setCommonNodeOptions(nodes);
        store.setServerAddress(JRaftUtils.getEndPoint(args[0]));
        store.setRaftDataPath(args[2] + "/raft");
        store.setRocksDBOptions(state);
        store.setRegionEngineOptionsList(new ArrayList<>(List.of(engine)));
        RheaKVStoreOptions options = clusterOptions(args[1]);
        options.setStoreEngineOptions(store);
        if (!new DefaultRheaKVStore().init(options)) {
            System.exit(1);
        }
        Thread.currentThread().join();
    }

    /**
     * Under a limit of 1 GiB, the default queues and buffer pools fill the heap, and the default memtables exceed the
     * rest.
     */
    private static NodeOptions fitMemory(long memoryBytes) {
        System.setProperty("jraft.max_collector_size_per_thread", "0");
        NodeOptions nodes = new NodeOptions();
        // The leader rejects writes if this is below the number of callers.
        nodes.getRaftOptions().setDisruptorBufferSize(1024);
        nodes.getRaftOptions().setMaxReplicatorInflightMsgs(32);
        RocksDB.loadLibrary();
        for (Class<?> database : List.of(RocksDBLogStorage.class, RocksRawKVStore.class)) {
            StorageOptionsFactory.registerRocksDBColumnFamilyOptions(
                    database,
                    StorageOptionsFactory.getDefaultRocksDBColumnFamilyOptions()
                            .setWriteBufferSize(memoryBytes / 32)
                            .setMaxWriteBufferNumber(2));
        }
        return nodes;
    }

    /** The options that servers and clients share: a cluster without a placement driver. */
    static RheaKVStoreOptions clusterOptions(String servers) {
        // With the default of 512 KiB, calls fail when 512 callers write values of 4 KiB.
        System.setProperty("bolt.channel_write_buf_high_water_mark", Integer.toString(8 << 20));
        PlacementDriverOptions placement = new PlacementDriverOptions();
        placement.setFake(true);
        RheaKVStoreOptions options = new RheaKVStoreOptions();
        options.setClusterName("bench");
        options.setInitialServerList(servers);
        options.setPlacementDriverOptions(placement);
        return options;
    }
}
