package io.ringkv.raft.transfer;

import io.ringkv.raft.LogPosition;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.snapshot.TransferProgress;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.StatusException;

/**
 * Has a follower install an uploaded snapshot, with Ratis' {@code installSnapshot} call.
 *
 * <p>Invariant: every request carries a term in which this member led, and a configuration that it had in that term. To
 * the receiver, requests that outlast the leadership are delayed messages, which it rejects once it has seen a later
 * term.
 *
 * <p>Used by one thread.
 */
final class SnapshotInstall implements AutoCloseable {
    private final FollowerLink link;
    private final TermIndex last;
    private final InstallSnapshotRequestProto template;
    private final RaftCall<InstallSnapshotRequestProto, InstallSnapshotReplyProto> call;
    private int sentChunks;
    private int acknowledgedChunks;
    private boolean isInstalled;

    /** @throws IOException if this member no longer leads */
    SnapshotInstall(FollowerLink link, LogPosition position) throws IOException {
        this.link = link;
        this.last = TermIndex.valueOf(position.term(), position.index());
        // Ratis changes term and role under this monitor.
        synchronized (link.division()) {
            if (!link.appender().isRunning()) {
                throw new FollowerLink.InterruptedTransferException("this member no longer leads");
            }
            this.template = link.appender().newInstallSnapshotNotificationRequest(last);
        }
        this.call = link.call(RaftServerProtocolServiceGrpc.getInstallSnapshotMethod());
    }

    /**
     * Installs the follower's {@code StagedSnapshot}. It takes two requests, because Ratis stores a request's
     * configuration only after it has handled the chunk, and a crash must not leave the snapshot with older voters
     * (Ratis: {@code SnapshotInstallationHandler#installSnapshotImpl}).
     */
    void installUploaded(long totalBytes) throws IOException, StatusException, InterruptedException {
        for (int request = 1; request <= 2 && !isInstalled; request++) {
            send(SnapshotChunkProto.newBuilder()
                    .setRequestId(SnapshotDirectory.UPLOAD_ID)
                    .setDone(request == 2));
            awaitReplies(new TransferProgress(last.getIndex(), totalBytes, totalBytes));
        }
        call.finish();
    }

    private void send(SnapshotChunkProto.Builder chunk) {
        call.send(template.toBuilder()
                .setSnapshotChunk(chunk.setRequestIndex(sentChunks++).setTermIndex(last.toProto()))
                .build());
    }

    private void awaitReplies(TransferProgress progress) throws IOException, StatusException, InterruptedException {
        while (!isInstalled && acknowledgedChunks < sentChunks) {
            acknowledge(link.await(call, FollowerLink.verificationMillis(progress.totalBytes()), () -> {
                link.note(progress);
                if (link.isJoining()) {
                    // The follower answers no heartbeat while Ratis installs, and the staging timeout would end the
                    // change (Ratis: LeaderStateImpl#checkProgress). A voter's replies count as support for this
                    // leader, so none is made up.
                    link.follower().updateLastRpcResponseTime();
                }
            }));
        }
    }

    private void acknowledge(InstallSnapshotReplyProto reply) throws IOException {
        isInstalled = reply.getResult() == InstallSnapshotResult.ALREADY_INSTALLED;
        if (!isInstalled
                && (reply.getResult() != InstallSnapshotResult.SUCCESS
                        || reply.getRequestIndex() != acknowledgedChunks)) {
            throw new FollowerLink.InterruptedTransferException(
                    "the receiver replied " + reply.getResult() + " in term " + reply.getTerm());
        }
        acknowledgedChunks++;
        link.follower().updateLastRpcResponseTime();
    }

    @Override
    public void close() {
        call.close();
    }
}
