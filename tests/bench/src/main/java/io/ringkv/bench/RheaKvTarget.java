package io.ringkv.bench;

import com.alipay.sofa.jraft.rhea.client.DefaultRheaKVStore;
import com.alipay.sofa.jraft.rhea.client.RheaKVStore;
import com.alipay.sofa.jraft.rhea.options.BatchingOptions;
import com.alipay.sofa.jraft.rhea.options.RegionRouteTableOptions;
import com.alipay.sofa.jraft.rhea.options.RheaKVStoreOptions;
import io.ringkv.cli.bench.Target;
import io.ringkv.client.Bytes;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** SOFAJRaft's RheaKV, through its own client. Reads use ReadIndex on the leader of the key's region. */
final class RheaKvTarget implements Target {
    private static final int BATCH_OPERATIONS = 256;
    private static final int BATCH_BYTES = 64 << 10;

    private final RheaKVStore store = new DefaultRheaKVStore();

    private RheaKvTarget() {}

    /** @param batching whether the client combines concurrent operations; this costs a single caller a thread switch */
    static Target connect(String servers, boolean batching) throws IOException {
        BatchingOptions batches = new BatchingOptions();
        batches.setAllowBatching(batching);
        batches.setBatchSize(BATCH_OPERATIONS);
        batches.setMaxWriteBytes(BATCH_BYTES);
        batches.setMaxReadBytes(BATCH_BYTES);
        RegionRouteTableOptions region = new RegionRouteTableOptions();
        region.setRegionId(RheaKvServer.REGION);
        RheaKVStoreOptions options = RheaKvServer.clusterOptions(servers);
        options.getPlacementDriverOptions().setRegionRouteTableOptionsList(List.of(region));
        options.setBatchingOptions(batches);
        options.setOnlyLeaderRead(true);
        options.setFutureTimeoutMillis(PeerCalls.TIMEOUT_MILLIS);
        RheaKvTarget target = new RheaKvTarget();
        if (!target.store.init(options)) {
            throw new IOException("RheaKV's client did not start");
        }
        return target;
    }

    @Override
    public CompletableFuture<?> put(Bytes key, Bytes value) {
        return store.put(key.toByteArray(), value.toByteArray()).handle((written, error) -> {
            if (error != null || !written) {
                throw PeerCalls.failure(error != null ? error : new IOException("RheaKV rejected the put"));
            }
            return written;
        });
    }

    @Override
    public CompletableFuture<?> get(Bytes key) {
        return store.get(key.toByteArray(), /* readOnlySafe= */ true).handle((value, error) -> {
            if (error != null) {
                throw PeerCalls.failure(error);
            }
            Target.checkFound(key, value != null);
            return value;
        });
    }
}
