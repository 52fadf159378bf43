package io.ringkv.raft.transfer;

import com.google.common.hash.Hashing;
import com.google.protobuf.UnsafeByteOperations;
import io.ringkv.file.SnapshotParts;
import io.ringkv.raft.snapshot.PinnedSnapshot;
import io.ringkv.rpc.OfferedFile;
import io.ringkv.rpc.SnapshotOffer;
import io.ringkv.rpc.UploadReply;
import io.ringkv.rpc.UploadRequest;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusException;

/**
 * One offer of a snapshot to a {@link SnapshotReceiver}, and the upload of the bytes that it lacks. A snapshot holds
 * only committed state, so the upload may outlast the sender's leadership. Used by one thread.
 */
final class SnapshotUpload implements AutoCloseable {
    /** Small enough that the garbage collector treats a chunk as an ordinary object in a heap of any size. */
    private static final int CHUNK_BYTES_MAX = 256 << 10;

    private final FollowerLink link;
    private final PinnedSnapshot snapshot;
    private final RaftCall<UploadRequest, UploadReply> call;
    private long presentBytes;
    private long sentBytes;

    SnapshotUpload(FollowerLink link, PinnedSnapshot snapshot) {
        this.link = link;
        this.snapshot = snapshot;
        this.call = link.call(SnapshotReceiver.UPLOAD);
    }

    /** Offers the snapshot, and sends it unless the receiver is busy. Returns whether it was sent. */
    boolean send(TransferTurns.Claim claim) throws IOException, StatusException, InterruptedException {
        SnapshotOffer.Builder offer = link.newOffer()
                .setTerm(snapshot.position().term())
                .setIndex(snapshot.position().index())
                .setSpareVoters(claim.spareVoters())
                .setResumes(claim.resumes())
                .setOverdue(claim.overdue());
        for (Path file : snapshot.files()) {
            offer.addFiles(describe(file));
        }
        call.send(UploadRequest.newBuilder().setOffer(offer).build());
        UploadReply reply = link.await(call, FollowerLink.STALL_TIMEOUT_MILLIS, () -> {});
        if (reply.getState() != UploadReply.State.ACCEPTED) {
            call.finish();
            return false;
        }
        presentBytes =
                reply.getPresentBytesList().stream().mapToLong(Long::longValue).sum();
        for (int i = 0; i < offer.getFilesCount(); i++) {
            Path file = snapshot.files().get(i);
            sendFile(file, reply.getPresentBytes(i), offer.getFiles(i).getBytes());
            snapshot.release(file);
        }
        return true;
    }

    /** Replicas may store equal contents in different bytes, and a main file may be rewritten under its name. */
    private OfferedFile describe(Path file) throws IOException {
        long bytes = Files.size(file);
        Long part = SnapshotParts.idOf(file);
        long version = Hashing.farmHashFingerprint64()
                .newHasher()
                .putLong(link.self())
                .putLong(part == null ? snapshot.position().index() : part)
                .putLong(Files.getLastModifiedTime(file).to(TimeUnit.NANOSECONDS))
                .putLong(bytes)
                .hash()
                .asLong();
        return OfferedFile.newBuilder()
                .setPartId(part == null ? 0 : part)
                .setBytes(bytes)
                .setVersion(version)
                .build();
    }

    private void sendFile(Path file, long from, long to) throws IOException, StatusException, InterruptedException {
        int chunkBytes = Math.min(CHUNK_BYTES_MAX, link.chunkBytes());
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            in.seek(from);
            for (long left = to - from; left > 0; left -= chunkBytes) {
                awaitReady();
                byte[] chunk = new byte[(int) Math.min(left, chunkBytes)];
                in.readFully(chunk);
                link.rate().acquire(chunk.length);
                call.send(UploadRequest.newBuilder()
                        .setData(UnsafeByteOperations.unsafeWrap(chunk))
                        .build());
                sentBytes += chunk.length;
            }
        } catch (FollowerLink.InterruptedTransferException e) {
            throw e;
        } catch (IOException e) {
            throw new FollowerLink.DamagedSnapshotException(e);
        }
    }

    private void awaitReady() throws IOException, StatusException, InterruptedException {
        long startedNanos = System.nanoTime();
        do {
            link.checkWait(startedNanos, FollowerLink.STALL_TIMEOUT_MILLIS);
            noteProgress();
            if (call.poll(FollowerLink.POLL_MILLIS, true) != null) {
                throw new FollowerLink.InterruptedTransferException("the receiver replied before it had all files");
            }
        } while (!call.isReady());
    }

    private void noteProgress() {
        link.note(snapshot.progress(presentBytes + sentBytes));
    }

    /** Waits until the receiver has verified what was sent. */
    void awaitVerified() throws IOException, StatusException, InterruptedException {
        try {
            link.await(call, FollowerLink.verificationMillis(snapshot.totalBytes()), this::noteProgress);
        } catch (StatusException e) {
            if (e.getStatus().getCode() == Status.Code.DATA_LOSS) {
                throw new FollowerLink.DamagedSnapshotException(e);
            }
            throw e;
        }
        call.finish();
        link.logSent(snapshot, sentBytes);
    }

    @Override
    public void close() {
        call.close();
    }
}
