package io.ringkv.raft.transfer;

import io.ringkv.common.concurrent.Threads;
import io.ringkv.raft.FollowerProgress;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.snapshot.PinnedSnapshot;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.snapshot.TransferProgress;
import io.ringkv.raft.snapshot.TransferRate;
import io.ringkv.rpc.UploadReply;
import io.ringkv.rpc.UploadRequest;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.StatusException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings one follower to a state from which the leader's log continues, in place of Ratis' own snapshot transfer.
 *
 * <p>Ratis keeps every chunk in a timer that it never cancels (Ratis: {@code StreamObserverWithTimeout#onNext}). It
 * also sends all snapshots at once, at full speed, and each from the beginning after any interruption or change of
 * leader (Ratis: {@code LogAppender#shouldInstallSnapshot}).
 *
 * <p>An attempt runs on a thread of its own, while the appender's thread sends heartbeats. So the follower neither
 * starts an election nor hits the staging timeout, however long it waits. The attempt asks the follower what it has,
 * waits for a former leader's upload or for its own {@linkplain TransferTurns turn}, {@linkplain SnapshotUpload
 * uploads} what is missing, and has the follower {@linkplain SnapshotInstall install} it.
 */
public final class SnapshotSender {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);

    /** Below the staging timeout, so that a joining member is asked twice. */
    private static final long PROBE_TIMEOUT_MILLIS = 8_000;

    /**
     * A joining member waits for its turn at most this long, a tenth of the manager's default timeout for the step. The
     * manager limits how many join at once.
     */
    private static final long JOINING_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final FollowerLink link;
    private final LogAppender appender;
    private final FollowerInfo follower;
    private final TransferTurns turns;
    private final long createdNanos = System.nanoTime();

    /** Whether an upload has begun, and its snapshot is not installed yet. */
    private volatile boolean resumes;

    // Below: confined to the appender's thread.
    private @Nullable FutureTask<Runnable> attempt;
    private @Nullable String lastFailure;

    /**
     * @param target begins a channel to the follower's Raft port
     * @param turns shared by all senders of the process, like the rate
     */
    public SnapshotSender(
            LogAppender appender, Supplier<NettyChannelBuilder> target, TransferRate rate, TransferTurns turns) {
        this.link = new FollowerLink(appender, appender.getServer().getInfo().getCurrentTerm(), target, rate);
        this.appender = appender;
        this.follower = appender.getFollower();
        this.turns = turns;
    }

    /**
     * Starts or continues an attempt, if one is needed, and waits for it until a heartbeat is due. Called by the
     * appender's thread before each request.
     *
     * @param needsSnapshot whether Ratis would send a snapshot now
     * @return whether the next request must be a heartbeat, because the log may not have what the follower needs
     */
    public boolean catchUp(boolean needsSnapshot) throws InterruptedException {
        if (attempt == null && !needsSnapshot) {
            if (isResponsive()) {
                link.machine().outgoingSnapshots().replicated(link.receiver(), follower.getMatchIndex(), latestIndex());
            }
            return false;
        }
        // Make no attempt while a voter is unresponsive: heartbeats detect its return more cheaply.
        if (attempt == null && (link.isJoining() || isResponsive())) {
            FutureTask<Runnable> task = new FutureTask<>(this::attempt);
            Threads.daemon("snapshot-sender", task).start();
            attempt = task;
        }
        if (attempt == null) {
            Thread.sleep(pauseMillis());
            return true;
        }
        try {
            attempt.get(pauseMillis(), TimeUnit.MILLISECONDS).run();
            follower.setAttemptedToInstallSnapshot();
            attempt = null;
            lastFailure = null;
        } catch (TimeoutException stillRunning) {
            return true;
        } catch (ExecutionException e) {
            attempt = null;
            onFailure(Objects.requireNonNullElse(e.getCause(), e));
        }
        return true;
    }

    /** Thrown into Ratis, a failure would end the appender, which is not restarted for a joining member. */
    private void onFailure(Throwable failure) throws InterruptedException {
        String why = failure.getMessage() == null ? failure.toString() : failure.getMessage();
        if (!why.equals(lastFailure)) {
            LOG.warn("event=snapshot-not-sent follower={} why=\"{}\"", follower.getName(), why);
        }
        lastFailure = why;
        if (failure instanceof FollowerLink.DamagedSnapshotException) {
            // A joining member can be sent the log instead, provided that it is complete.
            follower.setAttemptedToInstallSnapshot();
        }
        Thread.sleep(pauseMillis());
    }

    /** Returns what the appender's thread must do to continue with the log. */
    private Runnable attempt() throws IOException, StatusException, InterruptedException {
        try {
            long committed = probe();
            long logStart = appender.getRaftLog().getStartIndex();
            if (logStart >= 0 && committed >= logStart) {
                return () -> follower.setNextIndex(committed + 1);
            }
            long latest = latestIndex();
            long installed = committed >= latest ? latest : transfer();
            resumes = false;
            return () -> follower.setSnapshotIndex(installed);
        } catch (IOException | StatusException | RuntimeException e) {
            link.machine().outgoingSnapshots().failed(link.receiver());
            if (e instanceof FollowerLink.DamagedSnapshotException) {
                // Otherwise every attempt would send the same files until the next snapshot is due.
                link.machine().replaceSnapshotIfDamaged();
            }
            throw e;
        }
    }

    /**
     * Returns the follower's commit index. A heartbeat without a previous entry is accepted by any follower of this
     * term.
     */
    private long probe() throws IOException, StatusException, InterruptedException {
        AppendEntriesRequestProto heartbeat;
        // Ratis changes term and role under this monitor.
        synchronized (link.division()) {
            checkLeads();
            heartbeat = appender.getLeaderState().newAppendEntriesRequestProto(follower, List.of(), null, 0);
        }
        try (RaftCall<AppendEntriesRequestProto, AppendEntriesReplyProto> call =
                link.call(RaftServerProtocolServiceGrpc.getAppendEntriesMethod())) {
            call.send(heartbeat);
            AppendEntriesReplyProto reply = link.await(call, PROBE_TIMEOUT_MILLIS, () -> {});
            call.finish();
            if (reply.getResult() != AppendEntriesReplyProto.AppendResult.SUCCESS) {
                throw new IOException("the follower replied " + reply.getResult() + " in term " + reply.getTerm());
            }
            follower.updateLastRpcResponseTime();
            return reply.getFollowerCommit();
        }
    }

    /** Returns the index of the snapshot that the follower has installed. */
    private long transfer() throws IOException, StatusException, InterruptedException {
        while (true) {
            checkLeads();
            UploadReply staged = askForStaged();
            LogPosition position = new LogPosition(staged.getTerm(), staged.getIndex());
            if (staged.getState() == UploadReply.State.IDLE || !logContinuesFrom(position)) {
                upload();
            } else if (staged.getState() == UploadReply.State.VERIFIED) {
                try (SnapshotInstall install = new SnapshotInstall(link, position)) {
                    install.installUploaded(staged.getTotalBytes());
                }
                return position.index();
            } else {
                link.note(new TransferProgress(position.index(), staged.getReceivedBytes(), staged.getTotalBytes()));
                Thread.sleep(pauseMillis());
            }
        }
    }

    private UploadReply askForStaged() throws IOException, StatusException, InterruptedException {
        try (RaftCall<UploadRequest, UploadReply> call = link.call(SnapshotReceiver.UPLOAD)) {
            call.send(UploadRequest.newBuilder().setOffer(link.newOffer()).build());
            UploadReply reply = link.await(call, FollowerLink.STALL_TIMEOUT_MILLIS, () -> {});
            call.finish();
            return reply;
        }
    }

    private boolean logContinuesFrom(LogPosition position) {
        TermIndex last = TermIndex.valueOf(position.term(), position.index());
        return appender.getRaftLog().contains(last)
                || last.equals(link.machine().getLatestSnapshot().getTermIndex());
    }

    private void upload() throws IOException, StatusException, InterruptedException {
        try (PinnedSnapshot snapshot = awaitTurn()) {
            long startedNanos = System.nanoTime();
            while (true) {
                try (SnapshotUpload upload = new SnapshotUpload(link, snapshot)) {
                    TransferTurns.Claim claim = claim();
                    resumes = true;
                    if (upload.send(claim)) {
                        turns.end(this);
                        upload.awaitVerified();
                        return;
                    }
                    resumes = claim.resumes();
                }
                link.note(snapshot.progress(0));
                Thread.sleep(pauseMillis());
                checkLeads();
                // Lets this process send to other receivers in between.
                link.checkWait(startedNanos, FollowerLink.STALL_TIMEOUT_MILLIS);
            }
        } finally {
            turns.end(this);
        }
    }

    /** Returns the snapshot that is the latest when the turn has come. */
    private PinnedSnapshot awaitTurn() throws IOException, InterruptedException {
        while (!turns.tryStart(this, claim(), FollowerLink.POLL_MILLIS)) {
            checkLeads();
            if (follower.getLastRpcResponseTime().elapsedTimeMs() > PROBE_TIMEOUT_MILLIS) {
                throw new IOException("the follower has stopped answering");
            }
        }
        PinnedSnapshot snapshot;
        try {
            snapshot = ((SnapshotDirectory) link.machine().getStateMachineStorage()).pinLatest();
        } catch (IOException e) {
            throw new FollowerLink.DamagedSnapshotException(e);
        }
        link.note(snapshot.progress(0));
        return snapshot;
    }

    private TransferTurns.Claim claim() {
        RaftConfiguration configuration = link.division().getRaftConf();
        long logStart = appender.getRaftLog().getStartIndex();
        int upToDate = 1;
        for (FollowerProgress other : RaftDivision.followersOf(link.division())) {
            if (other.id() != link.receiver()
                    && configuration.getPeer(RaftIds.peer(other.id())) != null
                    && other.silentMillis() <= link.division().properties().maxRpcTimeoutMs()
                    && other.matchIndex() + 1 >= logStart) {
                upToDate++;
            }
        }
        int majority = configuration.getCurrentPeers().size() / 2 + 1;
        boolean overdue = link.isJoining() && System.nanoTime() - createdNanos >= JOINING_WAIT_NANOS;
        return new TransferTurns.Claim(upToDate - majority, resumes, overdue);
    }

    private void checkLeads() throws IOException {
        if (!appender.isRunning()) {
            throw new FollowerLink.InterruptedTransferException("this member no longer leads");
        }
    }

    private boolean isResponsive() {
        return follower.getLastRpcResponseTime().elapsedTimeMs()
                <= link.division().properties().maxRpcTimeoutMs();
    }

    private long latestIndex() {
        SnapshotDirectory.Snapshot latest = ((SnapshotDirectory) link.machine().getStateMachineStorage()).latest();
        return latest == null ? -1 : latest.position().index();
    }

    private long pauseMillis() {
        return Math.min(FollowerLink.POLL_MILLIS, link.division().properties().minRpcTimeoutMs() / 2);
    }
}
