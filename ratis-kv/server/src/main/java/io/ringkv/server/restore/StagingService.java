package io.ringkv.server.restore;

import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.ringkv.client.backup.RecordDigest;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.migration.Migration;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.StageReply;
import io.ringkv.rpc.StageRequest;
import io.ringkv.rpc.StagedRecords;
import io.ringkv.rpc.StagingGrpc;
import io.ringkv.rpc.support.AliasingMarshaller;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.server.raft.OpenedReplica;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.apply.RestoreOperations;
import io.ringkv.store.disk.DiskWatch;
import io.ringkv.store.engine.ShardEngines;
import io.ringkv.store.storage.table.StagedTables;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The {@code Staging} gRPC service; see restore.proto. Thread-safe: one thread does the work of all calls. */
public final class StagingService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StagingService.class);

    /** The requests of a call that may wait for the thread. */
    private static final int REQUESTS_AHEAD = 4;

    /** The heap for sorting the expiry indexes of all shards of a call. */
    private static final long INDEX_BUFFER_BYTES = 16 << 20;

    private final ServerId self;
    private final ReplicaHost host;
    private final ReplicaPaths paths;
    private final ShardEngines engines;
    private final DiskWatch disk;
    private final ExecutorService thread = Threads.elasticPool(1, "staging");

    // Confined to the thread.
    private final Set<Call> calls = new HashSet<>();
    private long builds;

    public StagingService(ServerId self, ReplicaHost host, ReplicaPaths paths, ShardEngines engines, DiskWatch disk) {
        this.self = self;
        this.host = host;
        this.paths = paths;
        this.engines = engines;
        this.disk = disk;
    }

    public ServerServiceDefinition bindService() {
        return ServerServiceDefinition.builder(StagingGrpc.SERVICE_NAME)
                .addMethod(
                        StagingGrpc.getStageMethod().toBuilder()
                                .setRequestMarshaller(AliasingMarshaller.of(StageRequest.getDefaultInstance()))
                                .build(),
                        ServerCalls.<StageRequest, StageReply>asyncBidiStreamingCall(
                                replies -> new Call((ServerCallStreamObserver<StageReply>) replies)))
                .build();
    }

    private void execute(Runnable task) {
        try {
            // Answering fails if the port has refused a later request of the call meanwhile.
            thread.execute(Threads.guarded(task, LOG, "event=staging-task-failed"));
        } catch (RejectedExecutionException stopping) {
            LOG.debug("event=staging-task-skipped");
        }
    }

    @Override
    public void close() {
        execute(() -> List.copyOf(calls).forEach(Call::end));
        try {
            Threads.end(thread);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** The unfinished tables of one replica. */
    private final class Build {
        final HostedReplica replica;
        final ShardMeta meta;
        final Path store;
        final StagedTables tables;
        RecordDigest digest = RecordDigest.EMPTY;

        Build(HostedReplica replica, ShardMeta meta) throws IOException {
            this.replica = replica;
            this.meta = meta;
            this.store = paths.store(replica.group());
            // Opening the replica empties its outbox, so a crash leaves nothing behind.
            Path directory = OpenedReplica.outbox(store).resolve("staging-" + builds++);
            this.tables = new StagedTables(
                    directory, engines.stores(), engines.settings().tableBytesMax(), meta);
        }

        void add(StageRequest request) throws IOException {
            for (Entry entry : request.getEntriesList()) {
                LimitChecks.checkKeyLength(entry.getKey().size());
                LimitChecks.checkValueLength(entry.getValue().size());
                ErrorCode code = RestoreOperations.check(entry, meta.range(), meta.revision());
                if (code != ErrorCode.OK) {
                    throw new RingKvException(code, "Shard " + meta.shard() + " cannot take a record of the backup");
                }
                byte[] record = RestoreOperations.recordOf(entry);
                tables.add(InternalKey.data(entry.getKey()), record);
                if (request.hasDigestTimeMillis()) {
                    Entry stored =
                            DataRecord.parse(record).toEntry(entry.getKey().toByteArray(), true);
                    digest = digest.plus(stored, request.getDigestTimeMillis());
                }
            }
        }

        StageReply finish() throws IOException {
            StagedRecords staged = tables.finish(OpenedReplica.engineDirectory(store));
            replica.setStaged(staged);
            LOG.info(
                    "event=tables-staged shard={} keys={} bytes={}", meta.shard(), staged.getKeys(), staged.getBytes());
            return StageReply.newBuilder()
                    .setStaged(staged)
                    .setBackupDigestHigh(digest.high())
                    .setBackupDigestLow(digest.low())
                    .build();
        }
    }

    private final class Call implements StreamObserver<StageRequest> {
        private final ServerCallStreamObserver<StageReply> replies;
        private final Map<Integer, Build> unfinished = new HashMap<>();
        private boolean hasEnded;

        Call(ServerCallStreamObserver<StageReply> replies) {
            this.replies = replies;
            replies.disableAutoRequest();
            replies.setOnCancelHandler(() -> execute(this::end));
            replies.setOnCloseHandler(() -> execute(this::end));
            replies.request(REQUESTS_AHEAD);
            execute(() -> calls.add(this));
        }

        @Override
        public void onNext(StageRequest request) {
            execute(() -> answer(request));
        }

        private void answer(StageRequest request) {
            try {
                if (!hasEnded) {
                    replies.onNext(stage(request));
                    replies.request(1);
                }
            } catch (IOException | RuntimeException | Error e) {
                LOG.warn("event=staging-failed shard={} cause=\"{}\"", request.getShard(), e.toString());
                end();
                replies.onError(FailureStatus.toStatus(
                        e instanceof RingKvException
                                ? e
                                : new RingKvException(ErrorCode.UNAVAILABLE, "The server cannot build tables: " + e)));
            }
        }

        private StageReply stage(StageRequest request) throws IOException {
            HostedReplica replica = replicaFor(request);
            ShardMeta meta = closedShardOf(replica);
            Build build = unfinished.get(request.getShard());
            if (build == null && request.getEntriesCount() > 0) {
                build = new Build(replica, meta);
                unfinished.put(request.getShard(), build);
            }
            if (build == null) {
                return StageReply.getDefaultInstance();
            }
            build.add(request);
            if (!request.getFinish()) {
                build.tables.flushAbove(INDEX_BUFFER_BYTES / unfinished.size());
                return StageReply.getDefaultInstance();
            }
            unfinished.remove(request.getShard());
            try (StagedTables unused = build.tables) {
                return build.finish();
            }
        }

        @Override
        public void onError(Throwable cancelled) {
            execute(this::end);
        }

        @Override
        public void onCompleted() {
            execute(() -> {
                if (!hasEnded) {
                    end();
                    replies.onCompleted();
                }
            });
        }

        void end() {
            hasEnded = true;
            calls.remove(this);
            for (Build build : unfinished.values()) {
                try {
                    build.tables.close();
                } catch (IOException e) {
                    LOG.warn("event=staging-not-deleted shard={} cause=\"{}\"", build.meta.shard(), e.toString());
                }
            }
            unfinished.clear();
        }
    }

    private HostedReplica replicaFor(StageRequest request) {
        if (request.getServerId() != self.value()) {
            throw new RingKvException(
                    ErrorCode.WRONG_SERVER, "The request is meant for another server; this is " + self);
        } else if (request.getShard() >= 1
                && host.replica(new ShardId(request.getShard())) instanceof HostedReplica own) {
            return own;
        }
        throw new RingKvException(
                ErrorCode.UNAVAILABLE,
                "This server has no replica of shard " + Integer.toUnsignedString(request.getShard()));
    }

    private ShardMeta closedShardOf(HostedReplica replica) {
        ShardMeta meta = replica.meta();
        String tooFull = disk.growthRefusal();
        if (meta == null) {
            throw new RingKvException(ErrorCode.STARTING, "The replica of shard " + replica.shard() + " is not open");
        } else if (!meta.frozen()) {
            throw new RingKvException(ErrorCode.RESTORE_ENDED, "Shard " + meta.shard() + " is open to users");
        } else if (Migration.isPending(meta.level())) {
            throw Migration.notFinished("Shard " + meta.shard());
        } else if (tooFull != null) {
            throw new RingKvException(ErrorCode.READ_ONLY, tooFull);
        }
        return meta;
    }
}
