package io.ringkv.raft.transfer;

import io.ringkv.raft.snapshot.SnapshotDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cleans up after the transfers of releases before 0.4, whose files travel in Ratis' {@code installSnapshot} call. It
 * deletes a partial snapshot when its call ends, or when the group accepts another transfer. Ratis uses a new directory
 * for each attempt and deletes none (Ratis: {@code SnapshotManager#appendSnapshot}).
 *
 * <p>Thread-safe. The chunks of one group must reach it one at a time, and closing a call twice must be harmless;
 * {@code RaftRpcInterceptor} ensures both.
 */
public final class LegacyIncomingSnapshots implements ServerInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(LegacyIncomingSnapshots.class);

    private final Path storageDirectory;
    private final Map<RaftGroupId, Transfer<?, ?>> accepted = new ConcurrentHashMap<>();

    /** @param storageDirectory holds one directory per group */
    public LegacyIncomingSnapshots(Path storageDirectory) {
        this.storageDirectory = storageDirectory;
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
        return next.startCall(call, headers);
    }

    private static RaftGroupId groupOf(RaftRpcRequestProto request) {
        return RaftGroupId.valueOf(request.getRaftGroupId().getId());
    }

    private record Destination(RaftGroupId group, String requestId) {}

    /** One {@code installSnapshot} call. Ratis replies to a chunk on the thread that delivers it. */
    private final class Transfer<Q, R> extends SimpleForwardingServerCall<Q, R> {
        private volatile @Nullable Destination destination;
        private volatile boolean isOver;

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
                    super.onMessage(message);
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
