package io.ringkv.manager.recovery;

import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.ServerLedger;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the reachable processes of a cluster know.
 *
 * @param map the newest shard map of any server; null if none has one
 * @param ledgers of the servers that answered
 * @param failures why a client address gave no ledger
 * @param leader the client address of a process that reaches a leading manager; null if there is none
 */
record Survey(
        ClusterId cluster,
        @Nullable ShardMap map,
        SortedMap<ServerId, ServerLedger> ledgers,
        Map<String, String> failures,
        @Nullable String leader) {

    Survey {
        ledgers = Collections.unmodifiableSortedMap(new TreeMap<>(ledgers));
        failures = Map.copyOf(failures);
    }
}
