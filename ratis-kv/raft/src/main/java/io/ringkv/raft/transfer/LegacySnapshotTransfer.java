package io.ringkv.raft.transfer;

import io.ringkv.raft.snapshot.PinnedSnapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.server.storage.FileChunkReader;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.thirdparty.io.grpc.StatusException;

/**
 * Sends the files of a snapshot inside Ratis' {@code installSnapshot} call, to a follower that runs a release before
 * 0.4 and so takes no upload.
 */
final class LegacySnapshotTransfer {
    private LegacySnapshotTransfer() {}

    /** A chunk is read only when flow control has passed on the previous one. */
    static void sendAndInstall(FollowerLink link, SnapshotInstall install, PinnedSnapshot snapshot)
            throws IOException, StatusException, InterruptedException {
        String requestId = UUID.randomUUID().toString();
        long sentBytes = 0;
        int filesLeft = snapshot.files().size();
        for (Path file : snapshot.files()) {
            filesLeft--;
            Path name = Path.of(RaftStorageDirectory.STATE_MACHINE_DIR_NAME).resolve(file.getFileName());
            try (FileChunkReader reader = FileChunkReader.newInstance(new FileInfo(file, null), name)) {
                for (boolean isFileSent = false; !isFileSent && install.awaitReady(snapshot.progress(sentBytes)); ) {
                    FileChunkProto chunk = reader.readFileChunk(link.chunkBytes());
                    isFileSent = chunk.getDone();
                    sentBytes += chunk.getData().size();
                    link.rate().acquire(chunk.getSerializedSize());
                    install.send(SnapshotChunkProto.newBuilder()
                            .setRequestId(requestId)
                            .addFileChunks(chunk)
                            .setTotalSize(snapshot.totalBytes())
                            .setDone(isFileSent && filesLeft == 0));
                }
            } catch (FollowerLink.InterruptedTransferException e) {
                throw e;
            } catch (IOException e) {
                throw new FollowerLink.DamagedSnapshotException(e);
            }
            snapshot.release(file);
        }
        try {
            install.awaitReplies(snapshot.progress(sentBytes));
        } catch (StatusException e) {
            throw new FollowerLink.DamagedSnapshotException(e);
        }
        install.finish();
        link.logSent(snapshot, sentBytes);
    }
}
