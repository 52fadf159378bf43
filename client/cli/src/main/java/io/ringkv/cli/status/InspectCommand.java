package io.ringkv.cli.status;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.Table;
import io.ringkv.cli.status.view.Build;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.ShardCauses;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.health.ClusterHealth;
import io.ringkv.common.id.ServerId;
import io.ringkv.rpc.MemoryUse;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.rpc.Vitals;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Base class of commands that show the cluster status or a part of it. */
public abstract class InspectCommand extends ClientCommand {
    @Override
    protected int run(RingKvClient client, Console console) throws Exception {
        return inspect(new ClusterView(client.blocking().status(readOptions())), console);
    }

    final ReadOptions readOptions() {
        return ReadOptions.defaults().withTimeout(timeout());
    }

    protected abstract int inspect(ClusterView view, Console console);

    /**
     * Prints a list in the requested format.
     *
     * @param plural the name of the list's field in the JSON document
     * @param document the other fields of the JSON document
     * @param raw formats an element as one line for {@code -o raw}
     */
    public static <T> void list(
            Console console,
            String plural,
            List<T> elements,
            Map<String, @Nullable Object> document,
            Function<T, Map<String, @Nullable Object>> describe,
            Function<T, String> raw,
            Supplier<Table> table) {
        switch (console.format()) {
            case JSON -> {
                document.put(plural, elements.stream().map(describe).toList());
                console.document(document);
            }
            case JSONL -> elements.forEach(element -> console.jsonLine(describe.apply(element)));
            case RAW -> elements.forEach(element -> console.line(raw.apply(element)));
            case TABLE, SVG -> console.table(table.get());
        }
    }

    public static Map<String, @Nullable Object> describe(ClusterView view, ServerStatus server) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        object.put("id", new ServerId(server.getServer().getServerId()).toString());
        object.put("label", server.getServer().getLabel());
        object.put("state", ClusterView.state(server.getServer().getState()));
        object.put("clientAddress", server.getServer().getClientAddress());
        object.put("peerAddress", server.getServer().getPeerAddress());
        object.put("raftAddress", server.getServer().getRaftAddress());
        object.put("zone", server.getServer().getZone());
        object.put("draining", server.getDraining());
        object.put(
                "maintenanceLeftMillis", server.hasMaintenanceLeftMillis() ? server.getMaintenanceLeftMillis() : null);
        object.put("heartbeatAgeMillis", server.hasHeartbeatAgeMillis() ? server.getHeartbeatAgeMillis() : null);
        object.put("replicas", view.replicaCount(server));
        object.put("leaders", view.ifKnown(view.leaders(server)));
        object.put("keys", view.ifKnown(server.getKeys()));
        object.put("dataBytes", view.ifKnown(server.getDataBytes()));
        object.put("diskFreeBytes", view.ifKnown(server.getDiskFreeBytes()));
        object.put("diskTotalBytes", view.ifKnown(server.getDiskTotalBytes()));
        object.put("readOnly", view.ifKnown(server.getReadOnly()));
        Vitals vitals = server.getVitals();
        object.put("diskFullInSeconds", vitals.hasDiskFullInSeconds() ? vitals.getDiskFullInSeconds() : null);
        object.put("clockAheadMillis", vitals.hasClockAheadMillis() ? vitals.getClockAheadMillis() : null);
        object.put("heapMaxBytes", view.ifKnown(vitals.getHeapMaxBytes()));
        object.put("heapLiveBytes", view.ifKnown(vitals.getHeapLiveBytes()));
        object.put("memory", vitals.hasMemory() ? describe(vitals.getMemory()) : null);
        Build.parse(server.getVersion()).addTo(object);
        return object;
    }

    private static Map<String, Object> describe(MemoryUse memory) {
        Map<String, Object> object = new LinkedHashMap<>();
        object.put("budgetBytes", memory.getBudgetBytes());
        object.put("replicasMax", memory.getReplicasMax());
        object.put("replicasFree", Math.max(0, memory.getReplicasMax() - memory.getReplicas()));
        object.put("limitedByDirectMemory", memory.getLimitedByDirectMemory());
        object.put("replicaHeapBytes", memory.getReplicaHeapBytes());
        object.put("replicaDirectBytes", memory.getReplicaDirectBytes());
        object.put("logCacheBytes", memory.getLogCacheBytes());
        object.put("logCacheMaxBytes", memory.getLogCacheMaxBytes());
        object.put("writeBufferBytes", memory.getWriteBufferBytes());
        object.put("writeBufferMaxBytes", memory.getWriteBufferMaxBytes());
        return object;
    }

    public static Map<String, @Nullable Object> describe(ClusterView view, ShardStatus shard) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        object.put("shard", shard.getRecord().getShard());
        object.put("start", ClusterView.range(shard).startExclusive().toString());
        object.put("end", ClusterView.range(shard).endInclusive().toString());
        object.put("leader", ClusterHealth.isLed(shard) ? view.leader(shard) : null);
        object.put("replicas", view.replicaLabels(shard));
        object.put("healthyReplicas", view.ifKnown(shard.getHealthyReplicas()));
        object.put("catchingUp", view.catchingUp(shard));
        object.put("causes", ShardCauses.of(view, shard));
        object.put("term", shard.getTerm());
        object.put("incarnation", shard.getRecord().getIncarnation());
        object.put("rangeEpoch", shard.getRecord().getRangeEpoch());
        object.put("replicaEpoch", shard.getRecord().getReplicaEpoch());
        object.put("revision", view.ifKnown(shard.getRevision()));
        object.put("keys", view.ifKnown(shard.getKeys()));
        object.put("dataBytes", view.ifKnown(shard.getDataBytes()));
        return object;
    }
}
