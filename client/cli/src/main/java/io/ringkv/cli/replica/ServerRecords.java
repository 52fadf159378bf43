package io.ringkv.cli.replica;

import com.google.protobuf.ByteString;
import io.ringkv.cli.status.MemberChannels;
import io.ringkv.cli.transfer.ExportOutput;
import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.ScanResult;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.replica.ReplicaReader;
import io.ringkv.support.rpc.ChannelCache;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The records that the replicas of one running server store, merged in key order. Used by one thread. */
public final class ServerRecords implements ExportOutput.Source {
    /** The pages of all shards together, apart from single records that exceed a shard's share. */
    private static final int PAGES_BYTES = 32 << 20;

    private final ShardMap map;
    private final ServerRecord server;
    private final List<ShardRecord> shards;
    private final ScanOp firstPage;
    private final Duration timeout;
    private final Supplier<EventLoops> starting;
    private final List<HostPort> endpoints;

    /**
     * @param name label or id of the server
     * @param shard null for all shards that the server holds
     * @param starting starts the loops for each read
     * @throws RingKvException if there is no such server, or it does not hold the shard
     */
    public ServerRecords(
            ShardMap map,
            String name,
            @Nullable Integer shard,
            Bytes prefix,
            Duration timeout,
            Supplier<EventLoops> starting,
            List<HostPort> endpoints) {
        this.endpoints = endpoints;
        this.starting = starting;
        this.map = map;
        this.timeout = timeout;
        ServerRecord named = map.servers().stream()
                .filter(each -> each.state() != ServerState.REMOVED)
                .filter(each ->
                        name.equals(each.label()) || name.equals(each.id().toString()))
                .findFirst()
                .orElseThrow(() -> new RingKvException(ErrorCode.SERVER_NOT_FOUND, "There is no server " + name));
        this.server = named;
        this.shards = map.shards().stream()
                .filter(each -> each.voters().contains(named.id()))
                .filter(each -> shard == null || shard == each.id().value())
                .toList();
        if (shard != null && shards.isEmpty()) {
            throw RingKvException.builder(ErrorCode.NOT_FOUND)
                    .sentence("Server " + name + " has no replica of shard " + shard)
                    .advice("See ringkv shard list")
                    .build();
        }
        this.firstPage = ScanOp.newBuilder()
                .setPrefix(ByteString.copyFrom(prefix.asByteBuffer()))
                .setByteLimit(Math.min(1 << 20, PAGES_BYTES / Math.max(1, shards.size())))
                .setLimit(Limits.MAX_SCAN_PAGE_ENTRIES)
                .build();
    }

    @Override
    public void read(ExportOutput.Sink sink) throws IOException {
        try (EventLoops loops = starting.get();
                ChannelCache channels = MemberChannels.open(loops, 1, endpoints)) {
            ReplicaReader reader = new ReplicaReader(channels, map, timeout);
            Queue<Cursor> cursors = new PriorityQueue<>(
                    Comparator.comparing(Cursor::key, ByteString.unsignedLexicographicalComparator()));
            for (ShardRecord shard : shards) {
                addPage(cursors, reader, shard, ByteString.EMPTY);
            }
            for (Cursor cursor = cursors.poll(); cursor != null; cursor = cursors.poll()) {
                Entry entry = cursor.page.getEntries(cursor.index);
                sink.accept(
                        Bytes.wrap(entry.getKey().toByteArray()),
                        Bytes.wrap(entry.getValue().toByteArray()));
                if (cursor.index + 1 < cursor.page.getEntriesCount()) {
                    cursors.add(new Cursor(cursor.shard, cursor.page, cursor.index + 1));
                } else if (cursor.page.getMore()) {
                    addPage(cursors, reader, cursor.shard, cursor.page.getNextStart());
                }
            }
        }
    }

    /** Adds the shard's next page that has entries, if there is one. */
    private void addPage(Queue<Cursor> cursors, ReplicaReader reader, ShardRecord shard, ByteString start) {
        ByteString next = start;
        ScanResult page;
        do {
            page = reader.scan(
                            server, shard, firstPage.toBuilder().setStart(next).build())
                    .join();
            next = page.getNextStart();
        } while (page.getEntriesCount() == 0 && page.getMore());
        if (page.getEntriesCount() > 0) {
            cursors.add(new Cursor(shard, page, 0));
        }
    }

    private record Cursor(ShardRecord shard, ScanResult page, int index) {
        ByteString key() {
            return page.getEntries(index).getKey();
        }
    }
}
