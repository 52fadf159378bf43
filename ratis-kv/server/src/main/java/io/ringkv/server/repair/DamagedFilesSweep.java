package io.ringkv.server.repair;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes a replica that was quarantined for a damaged store once its shard has all its voters again, because it is as
 * large as the shard. Replicas that were quarantined for another reason, or belong to an earlier incarnation, stay
 * until an operator deletes them.
 */
public final class DamagedFilesSweep implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(DamagedFilesSweep.class);

    private final ReplicaPaths paths;
    private final ReplicaLedger ledger;
    private final ServerId self;
    private final ShardMapPublisher maps;

    public DamagedFilesSweep(ReplicaPaths paths, ReplicaLedger ledger, ServerId self, ShardMapPublisher maps) {
        this.paths = paths;
        this.ledger = ledger;
        this.self = self;
        this.maps = maps;
    }

    @Override
    public void run() {
        ShardMap map = maps.current().orElse(null);
        if (map == null) {
            return;
        }
        try {
            for (ShardRecord shard : map.shards()) {
                if (isReplaced(shard) && shard.voters().size() >= map.replicationFactor()) {
                    deleteDamaged(shard);
                }
            }
        } catch (IOException e) {
            LOG.warn("event=damaged-replica-not-deleted cause=\"{}\"", e.toString());
        }
    }

    private boolean isReplaced(ShardRecord shard) {
        LedgerEntry entry = ledger.entry(shard.group());
        return entry != null
                && (entry.state() == LedgerEntry.State.MEMBER || !shard.voters().contains(self));
    }

    private void deleteDamaged(ShardRecord shard) throws IOException {
        for (Path directory : paths.quarantined(shard.group())) {
            if (Files.exists(ReplicaPaths.damagedStoreIn(directory))) {
                DurableFiles.deleteTree(directory);
                LOG.info("event=damaged-replica-deleted shard={} directory={}", shard.id(), directory);
            }
        }
    }
}
