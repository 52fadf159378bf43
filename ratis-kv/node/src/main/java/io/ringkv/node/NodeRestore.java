package io.ringkv.node;

import io.grpc.StatusRuntimeException;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.RestoreOffer;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.main.ServerProcess;
import io.ringkv.support.archive.PointChoice;
import io.ringkv.support.restore.Restore;
import io.ringkv.support.time.Scheduler;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the backup of {@code ringkv node --restore} into the cluster that was formed for it, and resumes that after a
 * restart.
 *
 * <p>Invariant: it loads only into closed shards of a cluster that was created from this backup, so a later start with
 * the same setting changes no data.
 *
 * <p>Threading: started and closed by one thread. The work blocks, and runs in a lane of its own.
 */
final class NodeRestore {
    private static final Logger LOG = LoggerFactory.getLogger(NodeRestore.class);
    private static final long POLL_MILLIS = 250;
    private static final long IDENTIFY_SECONDS = 3;
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);

    private final Path directory;
    private final PointChoice point;
    private final SortedSpool.Disk disk;
    private final Progress progress = new LoggedProgress();
    private final List<HostPort> peers;
    private Scheduler.@Nullable Lane started;
    private @Nullable Backup backup;
    private boolean hasSeenClosedShards;
    private String logged = "";

    /**
     * An empty node checks the backup at once, so that no cluster is formed for a damaged one. Any other node may no
     * longer have it.
     *
     * @throws RingKvException if the backup is missing or damaged
     */
    NodeRestore(Path directory, NodeSettings settings) {
        this.directory = directory;
        this.peers = settings.peers();
        this.point = settings.point();
        this.disk = Files.isWritable(settings.data())
                ? SortedSpool.Disk.of(settings.data())
                : SortedSpool.Disk.temporary(System.getenv());
        if (!settings.hasCluster()) {
            checked();
        }
    }

    private Backup checked() {
        if (backup == null) {
            LOG.info("event=backup-checking directory={}", directory);
            backup = point.check(directory, disk, progress);
            LOG.info("event=backup-checked time={}", backup.manifest().created());
        }
        return backup;
    }

    /** What the node tells its peers. Call it before {@link #start}. */
    RestoreOffer offer(Instant now) {
        if (backup == null) {
            return RestoreOffer.getDefaultInstance();
        }
        Manifest manifest = backup.manifest();
        if (now.isBefore(manifest.created())) {
            LOG.warn("event=clock-behind-backup reason=\"revisions may repeat those of an earlier restore\"");
        }
        return RestoreOffer.newBuilder()
                .setBackupId(manifest.id())
                .setRestoreRevision(backup.restoreRevision(now))
                .setRestoreBytes(manifest.dataBytes())
                .build();
    }

    /** A failure that retrying cannot cure stops the node. */
    void start(ServerProcess server) {
        Scheduler.Lane lane = server.asHost().runtime().scheduler().newLane();
        started = lane;
        lane.repeat(
                () -> {
                    try {
                        if (server.clusterId() != null && advance(server)) {
                            release();
                            lane.stop();
                        }
                    } catch (RingKvException e) {
                        failed(server, e, lane);
                    }
                },
                POLL_MILLIS);
    }

    private void failed(ServerProcess server, RingKvException failure, Scheduler.Lane lane) {
        if (lane.isStopped()) {
            return;
        }
        // Another node may have ended the restore.
        if (failure.family() == ErrorFamily.INVALID_ARGUMENT && failure.code() != ErrorCode.RESTORE_ENDED) {
            lane.stop();
            server.failure().complete(failure);
        } else if (!logged.equals(failure.code().name())) {
            logged = failure.code().name();
            LOG.warn("event=restore-waiting reason=\"{}\"", failure.getMessage());
        }
    }

    /** Returns whether nothing is left to do. */
    private boolean advance(ServerProcess server) {
        RingKvClient client = server.gateway().client();
        ClusterStatus status = client.blocking().status(ReadOptions.defaults());
        if (!status.getComplete() || !status.getPlaced()) {
            return false;
        }
        if (status.getBackupId().isEmpty()) {
            throw RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                    .sentence("This node belongs to a cluster that was not formed for a backup, so " + directory
                            + " is not restored")
                    .advice(
                            "Remove --restore to keep that cluster. To restore the backup, stop all its nodes, and start the peers with empty data directories")
                    .build();
        }
        Shards shards = Shards.of(client);
        if (!Restore.isPending(shards, REQUEST_TIMEOUT)) {
            if (!hasSeenClosedShards) {
                LOG.warn(
                        "event=restore-skipped reason=\"The cluster of this node is already open, so {} is not restored\""
                                + " advice=\"Remove --restore. To restore the backup, start all peers with empty data directories\"",
                        directory);
            }
            return true;
        }
        hasSeenClosedShards = true;
        if (peers.stream().anyMatch(peer -> goesFirst(peer, server))) {
            return false;
        }
        Manifest manifest = checked().manifest();
        if (!manifest.id().equals(status.getBackupId())) {
            throw RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                    .sentence("The cluster of this node waits for another backup than " + directory)
                    .advice(
                            "Name the backup for which it was formed, with --at for an archive, or start all peers with empty data directories")
                    .build();
        }
        LOG.info("event=restore-started directory={} bytes={}", directory, manifest.dataBytes());
        new Restore(checked(), shards, REQUEST_TIMEOUT, progress).run();
        LOG.info("event=restore-finished digest=\"{}\"", manifest.digest());
        return true;
    }

    /**
     * Of the peers that have the backup, the one with the lowest id loads it. Two at once would be correct, but slower.
     */
    private static boolean goesFirst(HostPort peer, ServerProcess server) {
        try {
            ProcessIdentity other = ClusterGrpc.newBlockingStub(
                            server.gateway().memberChannels().to(peer))
                    .withDeadlineAfter(IDENTIFY_SECONDS, TimeUnit.SECONDS)
                    .identify(IdentifyRequest.getDefaultInstance());
            return other.hasRestore()
                    && other.getServer().getServerId() < server.id().value();
        } catch (StatusRuntimeException down) {
            return false;
        }
    }

    private void release() {
        if (backup != null) {
            backup.release();
        }
    }

    /** Interrupts the restore; the next start repeats it. */
    void close() {
        if (started != null) {
            started.interrupt();
            started.close();
        }
        release();
    }
}
