package io.ringkv.raft.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the snapshots that this process receives.
 *
 * <ul>
 *   <li>It deletes a partial snapshot when its call ends, or when the group accepts another transfer. Ratis uses a new
 *       directory for each attempt and deletes none (Ratis: {@code SnapshotManager#appendSnapshot}).
 *   <li>It answers a new leader's {@linkplain #probe probe} while a former leader's transfer is making progress. Ratis
 *       does not see that probe, so it does not learn the new term and keeps accepting the chunks. To Raft the probe is a
 *       lost message. Servers that do not know its header treat it as a heartbeat, and the transfer starts again.
 * </ul>
 *
 * <p>Thread-safe. The chunks of one group must reach it one at a time, and closing a call twice must be harmless;
 * {@code RaftRpcInterceptor} ensures both.
 */
public final class IncomingSnapshots implements ServerInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(IncomingSnapshots.class);

    /** A transfer that has been idle for this long is not worth waiting for. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Request header: the first index of the leader's log, as 8 bytes. */
    private static final Metadata.Key<byte[]> LOG_START =
            Metadata.Key.of("ringkv-log-start-bin", Metadata.BINARY_BYTE_MARSHALLER);

    /** Trailer: the three numbers of a {@link TransferProgress}, as 8 bytes each. */
    private static final Metadata.Key<byte[]> PROGRESS =
            Metadata.Key.of("ringkv-snapshot-progress-bin", Metadata.BINARY_BYTE_MARSHALLER);

    private final Path storageDirectory;
    private final Map<RaftGroupId, Transfer<?, ?>> accepted = new ConcurrentHashMap<>();

    /** @param storageDirectory holds one directory per group */
    public IncomingSnapshots(Path storageDirectory) {
        this.storageDirectory = storageDirectory;
    }

    /** The headers of a heartbeat that is to be refused while a snapshot at or after this index is being received. */
    static Metadata probe(long logStart) {
        Metadata headers = new Metadata();
        headers.put(LOG_START, ByteBuffer.allocate(Long.BYTES).putLong(logStart).array());
        return headers;
    }

    /** The transfer because of which a probe was refused; null if it failed for another reason. */
    static @Nullable TransferProgress runningTransfer(StatusException failure) {
        ByteBuffer numbers = longs(failure.getTrailers(), PROGRESS, 3);
        return numbers == null ? null : new TransferProgress(numbers.getLong(), numbers.getLong(), numbers.getLong());
    }

    private static @Nullable ByteBuffer longs(@Nullable Metadata metadata, Metadata.Key<byte[]> key, int count) {
        byte[] bytes = metadata == null ? null : metadata.get(key);
        return bytes == null || bytes.length != count * Long.BYTES ? null : ByteBuffer.wrap(bytes);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        if (call.getMethodDescriptor()
                .getFullMethodName()
                .equals(RaftServerProtocolServiceGrpc.getInstallSnapshotMethod().getFullMethodName())) {
            Transfer<Q, R> transfer = new Transfer<>(call);
            return transfer.listen(next.startCall(transfer, headers));
        }
        ByteBuffer logStart = longs(headers, LOG_START, 1);
        ServerCall.Listener<Q> ratis = next.startCall(call, headers);
        return logStart == null ? ratis : answerProbe(call, ratis, logStart.getLong());
    }

    private <Q, R> ServerCall.Listener<Q> answerProbe(
            ServerCall<Q, R> call, ServerCall.Listener<Q> ratis, long logStart) {
        return new SimpleForwardingServerCallListener<>(ratis) {
            @Override
            public void onMessage(Q message) {
                Transfer<?, ?> transfer = message instanceof AppendEntriesRequestProto request
                        ? accepted.get(groupOf(request.getServerRequest()))
                        : null;
                TransferProgress running = transfer == null ? null : transfer.progressUnlessIdle();
                if (running == null || running.index() < logStart) {
                    super.onMessage(message);
                    return;
                }
                Metadata trailers = new Metadata();
                trailers.put(
                        PROGRESS,
                        ByteBuffer.allocate(3 * Long.BYTES)
                                .putLong(running.index())
                                .putLong(running.sentBytes())
                                .putLong(running.totalBytes())
                                .array());
                call.close(Status.UNAVAILABLE.withDescription("a snapshot is being received"), trailers);
            }
        };
    }

    private static RaftGroupId groupOf(RaftRpcRequestProto request) {
        return RaftGroupId.valueOf(request.getRaftGroupId().getId());
    }

    private record Destination(RaftGroupId group, String requestId) {}

    /** One {@code installSnapshot} call. Ratis replies to a chunk on the thread that delivers it. */
    private final class Transfer<Q, R> extends SimpleForwardingServerCall<Q, R> {
        private volatile @Nullable Destination destination;
        private volatile @Nullable TransferProgress progress;
        private volatile boolean isWriting;
        private volatile long writtenNanos;
        private volatile boolean isOver;
        private long receivedBytes;

        Transfer(ServerCall<Q, R> call) {
            super(call);
        }

        ServerCall.Listener<Q> listen(ServerCall.Listener<Q> ratis) {
            return new SimpleForwardingServerCallListener<>(ratis) {
                @Override
                public void onMessage(Q message) {
                    if (isOver || !begin((InstallSnapshotRequestProto) message)) {
                        close(Status.ABORTED.withDescription("this snapshot transfer has ended"), new Metadata());
                        return;
                    }
                    isWriting = true;
                    try {
                        super.onMessage(message);
                    } finally {
                        writtenNanos = System.nanoTime();
                        isWriting = false;
                    }
                }

                @Override
                public void onComplete() {
                    end();
                    super.onComplete();
                }

                @Override
                public void onCancel() {
                    end();
                    super.onCancel();
                }
            };
        }

        /** Notes a chunk; false if it does not belong to the snapshot that this call began with. */
        private boolean begin(InstallSnapshotRequestProto request) {
            SnapshotChunkProto chunk = request.getSnapshotChunk();
            Destination named = new Destination(groupOf(request.getServerRequest()), chunk.getRequestId());
            if (destination != null && !named.equals(destination)) {
                return false;
            }
            destination = named;
            for (FileChunkProto part : chunk.getFileChunksList()) {
                progress = new TransferProgress(chunk.getTermIndex().getIndex(), receivedBytes, chunk.getTotalSize());
                receivedBytes += part.getData().size();
            }
            return true;
        }

        @Override
        public void sendMessage(R message) {
            Destination to = destination;
            if (to != null && ((InstallSnapshotReplyProto) message).getResult() == InstallSnapshotResult.SUCCESS) {
                Transfer<?, ?> former = accepted.put(to.group(), this);
                if (former != null && former != this) {
                    former.end();
                }
            }
            super.sendMessage(message);
        }

        /** Chunks that were in flight when Ratis failed the call must not reach it. */
        @Override
        public void close(Status status, Metadata trailers) {
            isOver = true;
            super.close(status, trailers);
        }

        @Nullable
        TransferProgress progressUnlessIdle() {
            return !isOver && (isWriting || System.nanoTime() - writtenNanos < IDLE_NANOS) ? progress : null;
        }

        private synchronized void end() {
            isOver = true;
            Destination to = destination;
            if (to == null) {
                return;
            }
            accepted.remove(to.group(), this);
            try {
                SnapshotDirectory.of(
                                storageDirectory.resolve(to.group().getUuid().toString()))
                        .discardPartial(to.requestId());
            } catch (IOException e) {
                LOG.warn("event=partial-snapshot-not-deleted group={}", to.group(), e);
            }
        }
    }
}
