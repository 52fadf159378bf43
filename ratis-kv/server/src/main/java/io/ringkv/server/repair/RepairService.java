package io.ringkv.server.repair;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.raft.storage.ReadOnlyGroup;
import io.ringkv.rpc.support.Unary;
import io.ringkv.server.proto.CheckpointReply;
import io.ringkv.server.proto.CheckpointRequest;
import io.ringkv.server.proto.ReadRecordsReply;
import io.ringkv.server.proto.ReadRecordsRequest;
import io.ringkv.server.proto.RepairGrpc;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.repair.StoreCopy;
import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.RecordPage;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads records for the repair of another replica, from an open replica or from the files of one that is closed,
 * damaged or lost. Thread-safe; requests run one at a time on a thread of their own, because they wait for the disk.
 */
public final class RepairService extends RepairGrpc.RepairImplBase implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RepairService.class);
    private static final int QUEUED_MAX = 16;

    /** With the longest keys as their bounds, this many still fit into a reply. */
    private static final int HOLES_MAX = 16;

    private static final int MANIFEST_PART_BYTES = 512 << 10;

    /**
     * Open copies hold descriptors and the space of deleted tables, and their caller may have died. It reads its whole
     * store between two requests.
     */
    private static final Duration IDLE = Duration.ofMinutes(10);

    private record Caller(long server, GroupId group) {}

    /** Changed only by the worker, so no copy is closed while it is read. */
    private final Cache<Caller, OfferedCopies> offers = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(QUEUED_MAX)
            .expireAfterAccess(IDLE)
            .<Caller, OfferedCopies>removalListener(
                    removed -> Objects.requireNonNull(removed.getValue()).close())
            .build();

    private final ServerId self;

    private final Supplier<ByteString> cluster;
    private final ReplicaHost host;
    private final ReplicaPaths paths;
    private final ExecutorService worker = Threads.worker("repair-source", QUEUED_MAX);

    public RepairService(Supplier<ByteString> cluster, ServerId self, ReplicaHost host, ReplicaPaths paths) {
        this.self = self;
        this.cluster = cluster;
        this.host = host;
        this.paths = paths;
    }

    @Override
    public void readRecords(ReadRecordsRequest request, StreamObserver<ReadRecordsReply> reply) {
        Unary.answer(CompletableFuture.completedFuture(request).thenApplyAsync(this::answer, worker), reply);
    }

    @Override
    public void requestCheckpoint(CheckpointRequest request, StreamObserver<CheckpointReply> reply) {
        Unary.answer(CompletableFuture.completedFuture(request).thenApply(this::checkpoint), reply);
    }

    private CheckpointReply checkpoint(CheckpointRequest request) {
        requireCluster(request.getClusterId());
        if (host.replica(IdMessages.groupId(request.getGroupId())) instanceof HostedReplica replica) {
            replica.proposeCheckpoint(self, request.getAfterIndex());
        }
        return CheckpointReply.getDefaultInstance();
    }

    private void requireCluster(ByteString id) {
        if (id.isEmpty() || !id.equals(cluster.get())) {
            throw new RingKvException(
                    ErrorCode.WRONG_CLUSTER, "This server does not belong to the cluster that the request names");
        }
    }

    private ReadRecordsReply answer(ReadRecordsRequest request) {
        requireCluster(request.getClusterId());
        Caller caller = new Caller(request.getCaller(), IdMessages.groupId(request.getGroupId()));
        ShardReplica replica = host.replica(caller.group());
        KeyRange range =
                new KeyRange(request.getFrom().toByteArray(), request.getEnd().toByteArray());
        ReadRecordsReply.Builder reply = ReadRecordsReply.newBuilder().setLeads(replica != null && replica.serving());
        try {
            if (request.hasSnapshot()) {
                reply.setManifest(readSnapshot(caller.group(), request.getSnapshot()));
            } else if (request.getFinished()) {
                offers.invalidate(caller);
            } else if (request.getCopy() != 0) {
                readCopy(caller, request, range, reply);
            } else if (range.isEmpty()) {
                OfferedCopies copies = new OfferedCopies(paths, caller.group());
                offers.put(caller, copies);
                reply.setCopies(1 + copies.indexes().size()).addIndexes(-1).addAllIndexes(copies.indexes());
            } else if (replica != null) {
                add(
                        replica.reader().query(view -> RecordPage.read(view.cursor(range.from(), range.end()), range)),
                        reply);
            }
        } catch (IOException | StoreException | EngineClosedException e) {
            LOG.debug(
                    "event=repair-copy-unreadable group={} copy={} cause=\"{}\"",
                    caller.group(),
                    request.getCopy(),
                    e.getMessage());
        }
        return reply.build();
    }

    /** Bytes of a snapshot's main file. A peer asks for one to learn whether the snapshot exists. */
    private ByteString readSnapshot(GroupId group, ReadRecordsRequest.SnapshotRange range) throws IOException {
        for (var snapshot : new ReadOnlyGroup(paths.raft().resolve(group.toString())).snapshots()) {
            if (snapshot.position().index() == range.getIndex() && range.getOffset() >= 0 && range.getLength() >= 0) {
                try (FileChannel file = FileChannel.open(snapshot.file())) {
                    return ByteString.copyFrom(Channels.newInputStream(file.position(range.getOffset()))
                            .readNBytes(Math.min(range.getLength(), MANIFEST_PART_BYTES)));
                }
            }
        }
        return ByteString.EMPTY;
    }

    private void readCopy(Caller caller, ReadRecordsRequest request, KeyRange range, ReadRecordsReply.Builder reply) {
        OfferedCopies copies = offers.getIfPresent(caller);
        StoreCopy copy = copies == null ? null : copies.get(request.getCopy() - 1);
        if (copy == null) {
            throw new RingKvException(ErrorCode.UNAVAILABLE, "The copy that the request names is not open");
        }
        if (request.hasManifestOffset()) {
            byte[] manifest = copy.manifest();
            int from = (int) Math.min(manifest.length, Integer.toUnsignedLong(request.getManifestOffset()));
            reply.setManifest(
                    ByteString.copyFrom(manifest, from, Math.min(MANIFEST_PART_BYTES, manifest.length - from)));
        } else if (range.isEmpty()) {
            reply.addAllDigests(copy.digests(request.getBoundsList().stream()
                    .map(ByteString::toByteArray)
                    .toList()));
        } else {
            RecordPage page = copy.read(range);
            page = page.holes().size() > HOLES_MAX
                    ? page.below(page.holes().get(HOLES_MAX).from())
                    : page;
            if (KeyRange.isBelow(range.from(), page.end())) {
                add(page, reply);
            }
        }
    }

    private static void add(RecordPage page, ReadRecordsReply.Builder reply) {
        reply.setEnd(ByteString.copyFrom(page.end()));
        page.records()
                .forEach(each -> reply.addKeys(ByteString.copyFrom(each.getKey()))
                        .addRecords(ByteString.copyFrom(each.getValue())));
        page.holes()
                .forEach(hole ->
                        reply.addHoles(ByteString.copyFrom(hole.from())).addHoles(ByteString.copyFrom(hole.end())));
    }

    /** Closes the copies whose callers have stopped reading. Call it periodically. */
    public void closeIdleCopies() {
        if (offers.size() > 0) {
            worker.execute(offers::cleanUp);
        }
    }

    @Override
    public void close() throws InterruptedException {
        Threads.end(worker);
        offers.invalidateAll();
    }
}
