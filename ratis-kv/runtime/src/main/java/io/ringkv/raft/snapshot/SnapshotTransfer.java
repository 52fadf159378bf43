package io.ringkv.raft.snapshot;

import com.google.common.collect.Iterables;
import com.google.common.io.Closer;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.RatisStateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.storage.FileChunkReader;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.StatusException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one snapshot to one follower, in the messages of Ratis' {@code installSnapshot} call.
 *
 * <p>A chunk is read only when flow control has passed on the previous one, so memory does not depend on the size of
 * the snapshot or the speed of the receiver. The files stay open, so they may be deleted meanwhile.
 *
 * <p>Invariant: every chunk carries a term in which this member led, and a configuration that it had in that term. The
 * transfer may therefore outlast the leadership: to the receiver its chunks are delayed messages, which it rejects once
 * it has seen a later term.
 */
final class SnapshotTransfer implements Callable<Void> {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotTransfer.class);
    private static final long POLL_MILLIS = 200;
    private static final long STALL_TIMEOUT_MILLIS = 40_000;

    /** Before its last reply the receiver fsyncs and verifies the whole file. It gets one second more per 8 MiB. */
    private static final long SLOWEST_CHECK_BYTES_PER_MILLI = 8 << 10;

    private final RaftServer.Division division;
    private final FollowerInfo follower;
    private final boolean joining;
    private final SnapshotInfo snapshot;
    private final Deque<FileChunkReader> files = new ArrayDeque<>();
    private final Supplier<NettyChannelBuilder> target;
    private final TransferRate rate;
    private final OutgoingSnapshots outgoing;
    private final InstallSnapshotRequestProto template;
    private final int chunkBytes;
    private final String requestId = UUID.randomUUID().toString();
    private long totalBytes;
    private int sentChunks;
    private int acknowledgedChunks;
    private boolean allSent;
    private boolean isReading = true;

    /** @throws IOException if this member no longer leads */
    SnapshotTransfer(
            LogAppender appender,
            SnapshotInfo snapshot,
            Supplier<NettyChannelBuilder> target,
            TransferRate rate,
            OutgoingSnapshots outgoing)
            throws IOException {
        this.division = appender.getServer();
        this.follower = appender.getFollower();
        this.joining = appender.getLeaderState().isFollowerBootstrapping(follower);
        this.snapshot = snapshot;

        this.target = target;
        this.rate = rate;
        this.outgoing = outgoing;
        this.chunkBytes = RaftServerConfigKeys.Log.Appender.snapshotChunkSizeMax(
                        division.getRaftServer().getProperties())
                .getSizeInt();
        // Ratis changes term and role under this monitor.
        synchronized (division) {
            if (!appender.isRunning()) {
                throw new IOException("this member no longer leads");
            }
            this.template = appender.newInstallSnapshotNotificationRequest(snapshot.getTermIndex());
        }
    }

    /** Returns when the follower has the state of the snapshot on its disk. */
    @Override
    public @Nullable Void call() throws IOException, InterruptedException {
        long member = RaftIds.member(follower.getId());
        Path root = division.getRaftStorage().getStorageDir().getRoot().toPath().toAbsolutePath();
        try (Closer opened = Closer.create();
                RaftCall<InstallSnapshotRequestProto, InstallSnapshotReplyProto> call = new RaftCall<>(
                        target, RaftServerProtocolServiceGrpc.getInstallSnapshotMethod(), new Metadata())) {
            Path main = snapshot.getFiles().get(0).getPath();
            for (Path path : Iterables.concat(SnapshotParts.list(main), List.of(main))) {
                FileInfo file = new FileInfo(path, null);
                files.add(opened.register(FileChunkReader.newInstance(file, root.relativize(path))));
                totalBytes += file.getFileSize();
            }
            send(call, member);
            call.finish();
        } catch (IOException | StatusException | RuntimeException e) {
            outgoing.failed(member);
            if (mayBeDamaged(e)) {
                // Otherwise every attempt would send the same file until the next snapshot is due.
                ((RatisStateMachine) division.getStateMachine()).replaceSnapshotIfDamaged();
            }
            throw new IOException(acknowledgedBytes() + " of " + totalBytes + " bytes were sent: " + e, e);
        }
        outgoing.note(member, new TransferProgress(snapshot.getIndex(), totalBytes, totalBytes));
        LOG.info(
                "event=snapshot-sent group={} to={} index={} bytes={}",
                division.getMemberId().getGroupId(),
                follower.getId(),
                snapshot.getIndex(),
                acknowledgedBytes());
        return null;
    }

    private void send(RaftCall<InstallSnapshotRequestProto, InstallSnapshotReplyProto> call, long member)
            throws IOException, InterruptedException, StatusException {
        isReading = false;
        long repliedNanos = System.nanoTime();
        while (!allSent || acknowledgedChunks < sentChunks) {
            if (!division.getInfo().isAlive()) {
                throw new IOException("this replica was closed");
            }
            outgoing.note(member, new TransferProgress(snapshot.getIndex(), acknowledgedBytes(), totalBytes));
            InstallSnapshotReplyProto reply = call.poll(POLL_MILLIS, !allSent);
            if (reply != null) {
                repliedNanos = System.nanoTime();
                if (reply.getResult() == InstallSnapshotResult.ALREADY_INSTALLED) {
                    return;
                }
                acknowledge(reply);
            } else if (!allSent && call.isReady()) {
                InstallSnapshotRequestProto request = nextRequest();
                rate.acquire(request.getSerializedSize());
                call.send(request);
            } else {
                checkSilence(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - repliedNanos));
            }
        }
    }

    private InstallSnapshotRequestProto nextRequest() throws IOException {
        isReading = true;
        FileChunkProto chunk = files.element().readFileChunk(chunkBytes);
        isReading = false;
        if (chunk.getDone()) {
            files.remove();
        }
        allSent = files.isEmpty();
        return template.toBuilder()
                .setSnapshotChunk(SnapshotChunkProto.newBuilder()
                        .setRequestId(requestId)
                        .setRequestIndex(sentChunks++)
                        .setTermIndex(snapshot.getTermIndex().toProto())
                        .addFileChunks(chunk)
                        .setTotalSize(totalBytes)
                        .setDone(allSent))
                .build();
    }

    private void acknowledge(InstallSnapshotReplyProto reply) throws IOException {
        if (reply.getResult() != InstallSnapshotResult.SUCCESS || reply.getRequestIndex() != acknowledgedChunks) {
            throw new IOException("the receiver replied " + reply.getResult() + " in term " + reply.getTerm());
        }
        acknowledgedChunks++;
        follower.updateLastRpcResponseTime();
        // If this transfer fails, a joining member can be sent the log instead, provided that it is complete.
        follower.setAttemptedToInstallSnapshot();
    }

    /** Whether the receiver has the whole file and has not accepted it yet. */
    private boolean isVerifying() {
        return allSent && acknowledgedChunks == sentChunks - 1;
    }

    /** Whether the file could not be read, or the receiver may have refused it. */
    private boolean mayBeDamaged(Exception failure) {
        return !Thread.currentThread().isInterrupted()
                && (isReading || (failure instanceof StatusException && isVerifying()));
    }

    private void checkSilence(long silentMillis) throws IOException {
        boolean isVerifying = isVerifying();
        long timeoutMillis = STALL_TIMEOUT_MILLIS + (isVerifying ? totalBytes / SLOWEST_CHECK_BYTES_PER_MILLI : 0);
        if (silentMillis > timeoutMillis) {
            throw new IOException("the receiver did not reply for " + timeoutMillis + " ms");
        }
        if (isVerifying && joining) {
            // Keeps the staging timeout from ending the change (Ratis: LeaderStateImpl#checkProgress). Not for a voter,
            // whose replies count as support for this leader.
            follower.updateLastRpcResponseTime();
        }
    }

    private long acknowledgedBytes() {
        return Math.min(totalBytes, (long) acknowledgedChunks * chunkBytes);
    }
}
