package io.ringkv.server.repair;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.raft.storage.ReadOnlyGroup;
import io.ringkv.rpc.support.Unary;
import io.ringkv.server.engine.EngineClosedException;
import io.ringkv.server.proto.ReadRecordsReply;
import io.ringkv.server.proto.ReadRecordsRequest;
import io.ringkv.server.proto.RepairGrpc;
import io.ringkv.server.raft.OpenedReplica;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.mapdb.MapDbOptions;
import io.ringkv.server.storage.mapdb.MapDbStoreProvider;
import io.ringkv.server.storage.table.KeyRange;
import io.ringkv.server.storage.table.RecordPage;
import io.ringkv.server.storage.table.StoredTables;
import io.ringkv.server.storage.table.TableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads records for the repair of another replica, from an open replica or from the files of one that is closed, damaged or lost.
 * Thread-safe; requests run one at a time on a thread of their own, because they wait for the disk.
 */
public final class RepairService extends RepairGrpc.RepairImplBase implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RepairService.class);
    private static final int QUEUED_MAX = 16;

    private final Supplier<ByteString> cluster;
    private final ReplicaHost host;
    private final ReplicaPaths paths;
    private final ExecutorService worker = new ThreadPoolExecutor(
            0, 1, 10, TimeUnit.SECONDS, new ArrayBlockingQueue<>(QUEUED_MAX), Threads.named("repair-source"));

    public RepairService(Supplier<ByteString> cluster, ReplicaHost host, ReplicaPaths paths) {
        this.cluster = cluster;
        this.host = host;
        this.paths = paths;
    }

    @Override
    public void readRecords(ReadRecordsRequest request, StreamObserver<ReadRecordsReply> reply) {
        Unary.answer(CompletableFuture.completedFuture(request).thenApplyAsync(this::answer, worker), reply);
    }

    private ReadRecordsReply answer(ReadRecordsRequest request) {
        if (request.getClusterId().isEmpty() || !request.getClusterId().equals(cluster.get())) {
            throw new RingKvException(
                    ErrorCode.WRONG_CLUSTER, "This server does not belong to the cluster that the request names");
        }
        GroupId group = IdMessages.groupId(request.getGroupId());
        ShardReplica replica = host.replica(group);
        ReadRecordsReply.Builder reply = ReadRecordsReply.newBuilder().setLeads(replica != null && replica.serving());
        try {
            List<Path> files = filesOf(group);
            reply.setCopies(1 + files.size());
            RecordPage page = read(request, replica, files);
            if (page != null) {
                reply.setEnd(ByteString.copyFrom(page.end()));
                page.records()
                        .forEach(each -> reply.addKeys(ByteString.copyFrom(each.getKey()))
                                .addRecords(ByteString.copyFrom(each.getValue())));
            }
        } catch (IOException | StoreException | EngineClosedException e) {
            LOG.info(
                    "event=repair-copy-unreadable group={} copy={} cause=\"{}\"",
                    group,
                    request.getCopy(),
                    e.getMessage());
        }
        return reply.build();
    }

    private static @Nullable RecordPage read(
            ReadRecordsRequest request, @Nullable ShardReplica replica, List<Path> files) throws IOException {
        KeyRange range =
                new KeyRange(request.getFrom().toByteArray(), request.getEnd().toByteArray());
        int copy = request.getCopy();
        if (range.isEmpty() || copy < 0 || copy > files.size()) {
            return null;
        } else if (copy > 0) {
            return StoredTables.read(files.get(copy - 1)).page(range, new MapDbStoreProvider(MapDbOptions.DEFAULTS));
        }
        return replica == null
                ? null
                : replica.reader().query(view -> RecordPage.read(view.cursor(range.from(), range.end()), range));
    }

    /** The manifests and snapshots of a group, the most recent first. */
    private List<Path> filesOf(GroupId group) throws IOException {
        List<Path> files = new ArrayList<>();
        files.add(TableFiles.manifestIn(OpenedReplica.engineDirectory(paths.store(group))));
        files.add(TableFiles.manifestIn(paths.damagedStore(group)));
        List<Path> directories = new ArrayList<>(List.of(paths.raft().resolve(group.toString())));
        directories.addAll(paths.quarantined(group));
        for (Path directory : directories.stream().filter(Files::isDirectory).toList()) {
            files.add(TableFiles.manifestIn(ReplicaPaths.damagedStoreIn(directory)));
            new ReadOnlyGroup(directory).snapshots().forEach(snapshot -> files.add(snapshot.file()));
        }
        return files.stream().filter(Files::exists).toList();
    }

    @Override
    public void close() throws InterruptedException {
        Threads.end(worker);
    }
}
