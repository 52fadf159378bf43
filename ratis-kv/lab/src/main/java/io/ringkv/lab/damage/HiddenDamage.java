package io.ringkv.lab.damage;

import com.google.protobuf.ByteString;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.TlsOptions;
import io.ringkv.client.wiring.ClientTls;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.ScanResult;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.support.replica.ReplicaReader;
import io.ringkv.support.rpc.ChannelCache;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.BiPredicate;

/**
 * Brings damaged tables to light. A replica reports that it is healthy until a read meets its damage, and only then
 * repairs itself. Used by one thread.
 */
public final class HiddenDamage {
    private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(5);

    private record Replica(GroupId group, ServerId server) {}

    private final RingKvClient client;
    private final Optional<TlsOptions> tls;
    private final Set<Replica> intact = new HashSet<>();
    private boolean isSuspected;

    public HiddenDamage(RingKvClient client, Optional<TlsOptions> tls) {
        this.client = client;
        this.tls = tls;
    }

    /** Notes that any replica may have been damaged. */
    public void suspect() {
        isSuspected = true;
        intact.clear();
    }

    /**
     * Has the suspected replicas read all their native keys, and returns whether none is left. Call it until it does.
     */
    public boolean isGone() {
        if (!isSuspected) {
            return true;
        }
        ShardMap map = client.shardMap().join();
        try (EventLoops loops = ClientTls.apply(tls, () -> EventLoops.start(1, "lab-scans"));
                ChannelCache channels = new ChannelCache(loops, map.servers().size())) {
            ReplicaReader reader = new ReplicaReader(channels, map, PAGE_TIMEOUT);
            return search(map.shards(), (shard, voter) -> readsAll(reader, map, shard, voter));
        }
    }

    /** Stops at the first replica of each shard that fails, so that the shard keeps its majority during the repair. */
    boolean search(List<ShardRecord> shards, BiPredicate<ShardRecord, ServerId> readsAll) {
        isSuspected = false;
        for (ShardRecord shard : shards) {
            for (ServerId voter : shard.voters()) {
                Replica replica = new Replica(shard.group(), voter);
                if (!intact.contains(replica) && !readsAll.test(shard, voter)) {
                    isSuspected = true;
                    break;
                }
                intact.add(replica);
            }
        }
        return !isSuspected;
    }

    private static boolean readsAll(ReplicaReader reader, ShardMap map, ShardRecord shard, ServerId voter) {
        try {
            for (ByteString start = ByteString.EMPTY; ; ) {
                ScanOp request =
                        ScanOp.newBuilder().setStart(start).setKeysOnly(true).build();
                ScanResult page = reader.scan(Objects.requireNonNull(map.server(voter)), shard, request)
                        .join();
                if (!page.getMore()) {
                    return true;
                }
                start = page.getNextStart();
            }
        } catch (CompletionException failed) {
            return false;
        }
    }
}
