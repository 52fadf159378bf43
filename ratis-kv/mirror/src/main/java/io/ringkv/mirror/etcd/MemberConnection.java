package io.ringkv.mirror.etcd;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.ibm.etcd.api.AlarmMember;
import com.ibm.etcd.api.AlarmRequest;
import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.AuthenticateRequest;
import com.ibm.etcd.api.AuthenticateResponse;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.MaintenanceGrpc;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.ResponseHeader;
import com.ibm.etcd.api.SnapshotRequest;
import com.ibm.etcd.api.SnapshotResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.ringkv.common.wire.KeyspaceMessages;
import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * One TCP connection to one member of etcd. The methods block, and throw {@link StatusRuntimeException}. Thread-safe.
 *
 * <p>Invariant: it passes on no reply that has come through another connection, or from another cluster. gRPC
 * reconnects silently, and whatever then answers at the address may have the same cluster id and another history.
 */
final class MemberConnection {
    private static final int REPLY_BYTES_MAX = 32 << 20;
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    /** Ends the download from an etcd that hangs, and lets one of 8 GiB finish at 3 MB/s. */
    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofHours(1);

    private final Channel channel;
    private final AuthenticateRequest user;
    private final Duration timeout;
    private final AtomicLong clusterId;

    /** The local end tells the connections of a channel apart. */
    private final AtomicReference<@Nullable SocketAddress> socket = new AtomicReference<>();

    private volatile String token = "";
    private volatile boolean isForeign;
    private volatile boolean isLost;
    private OptionalLong processId = OptionalLong.empty();

    /** @param clusterId shared by the connections to all members; the first reply sets it */
    MemberConnection(Channel channel, AuthenticateRequest user, Duration timeout, AtomicLong clusterId) {
        this.channel = channel;
        this.user = user;
        this.timeout = timeout;
        this.clusterId = clusterId;
    }

    /** Whether the member may be down, so that another one should be tried. */
    static boolean isDown(StatusRuntimeException failure) {
        Status.Code code = failure.getStatus().getCode();
        return code == Status.Code.UNAVAILABLE || code == Status.Code.DEADLINE_EXCEEDED;
    }

    /** Whether another cluster has answered. */
    boolean isForeign() {
        return isForeign;
    }

    boolean isLost() {
        return isLost;
    }

    void lose() {
        isLost = true;
    }

    void signIn() {
        if (!user.getName().isEmpty()) {
            token = ClientCalls.blockingUnaryCall(newCall(AuthGrpc.getAuthenticateMethod()), user)
                    .getToken();
        }
    }

    /** Signs in again if the token has expired. */
    <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        try {
            return ClientCalls.blockingUnaryCall(newCall(method), request);
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.UNAUTHENTICATED
                    && !String.valueOf(e.getMessage()).contains("auth store is old")) {
                throw e;
            }
            signIn();
            return ClientCalls.blockingUnaryCall(newCall(method), request);
        }
    }

    /** A call that ends after the timeout. */
    <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method) {
        return newCall(method, CallOptions.DEFAULT.withDeadlineAfter(timeout));
    }

    <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
        return new SimpleForwardingClientCall<>(
                channel.newCall(method, options.withMaxInboundMessageSize(REPLY_BYTES_MAX))) {
            @Override
            public void start(Listener<R> listener, Metadata headers) {
                if (!token.isEmpty() && !method.equals(AuthGrpc.getAuthenticateMethod())) {
                    headers.put(TOKEN, token);
                }
                super.start(new CheckedReplies<>(this, listener), headers);
            }
        };
    }

    private final class CheckedReplies<R> extends SimpleForwardingClientCallListener<R> {
        private final ClientCall<?, ?> call;
        private @Nullable Status refusal;

        CheckedReplies(ClientCall<?, ?> call, ClientCall.Listener<R> listener) {
            super(listener);
            this.call = call;
        }

        @Override
        public void onMessage(R reply) {
            checkSocket();
            checkCluster((Message) reply);
            if (refusal == null) {
                super.onMessage(reply);
            } else {
                call.cancel(refusal.getDescription(), null);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (status.getCode() != Status.Code.CANCELLED) {
                checkSocket();
            }
            super.onClose(refusal == null ? status : refusal, trailers);
        }

        private void checkSocket() {
            SocketAddress used = call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR);
            if (refusal == null && used != null && !socket.compareAndSet(null, used) && !used.equals(socket.get())) {
                refusal = Status.UNAVAILABLE.withDescription("the connection was lost");
            }
        }

        /** The etcd port of RingKV learns the keyspace, and so its cluster id, only from the token. */
        private void checkCluster(Message reply) {
            FieldDescriptor field = reply.getDescriptorForType().findFieldByName("header");
            if (refusal == null
                    && field != null
                    && !(reply instanceof AuthenticateResponse)
                    && reply.getField(field) instanceof ResponseHeader header
                    && header.getClusterId() != 0
                    && !clusterId.compareAndSet(0, header.getClusterId())
                    && clusterId.get() != header.getClusterId()) {
                isForeign = true;
                refusal = Status.UNAVAILABLE.withDescription("another etcd cluster answers, %x in place of %x"
                        .formatted(header.getClusterId(), clusterId.get()));
            }
        }
    }

    /** A linearizable read, which a learner refuses. */
    ResponseHeader header() {
        return call(KVGrpc.getRangeMethod(), count(0).build()).getHeader();
    }

    List<AlarmMember> alarms() {
        return call(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance())
                .getAlarmsList();
    }

    /**
     * The id of the member's process, or 0 if it is unknown. It is that of this connection once a later call has
     * succeeded.
     */
    synchronized long processId(MemberProcesses processes) {
        if (processId.isEmpty()) {
            processId = OptionalLong.of(processes.idAt(channel.authority(), header().getMemberId()));
        }
        return processId.getAsLong();
    }

    /** A request that reads nothing, at a revision or at 0 for the current one. */
    static RangeRequest.Builder count(long revision) {
        return RangeRequest.newBuilder()
                .setKey(KeyspaceMessages.ZERO)
                .setCountOnly(true)
                .setRevision(revision);
    }

    boolean canRead(long revision) {
        try {
            call(KVGrpc.getRangeMethod(), count(revision).build());
            return true;
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.OUT_OF_RANGE) {
                throw e;
            }
            return false;
        }
    }

    /** No call reports the compacted revision, so this searches for it. */
    long oldestFrom(long revision) {
        if (canRead(revision)) {
            return revision;
        }
        long gone = revision;
        long kept = Math.max(revision, header().getRevision());
        while (kept - gone > 1) {
            long middle = gone + (kept - gone) / 2;
            if (canRead(middle)) {
                kept = middle;
            } else {
                gone = middle;
            }
        }
        return kept;
    }

    /** Reads a file that exists only during the call. */
    interface SnapshotUser<T> {
        T read(Path file) throws IOException;
    }

    /**
     * Downloads a snapshot into a temporary file that only its owner can read.
     *
     * @throws IOException if there is no room for it, or if a member that is up refuses it
     */
    <T> T withSnapshot(SnapshotUser<T> reader) throws IOException {
        Path file = Files.createTempFile("ringkv-import", ".db");
        file.toFile().deleteOnExit();
        try {
            download(file);
            return reader.read(file);
        } finally {
            Files.delete(file);
        }
    }

    private void download(Path file) throws IOException {
        var call =
                newCall(MaintenanceGrpc.getSnapshotMethod(), CallOptions.DEFAULT.withDeadlineAfter(SNAPSHOT_TIMEOUT));
        try (OutputStream out = Files.newOutputStream(file)) {
            Iterator<SnapshotResponse> replies =
                    ClientCalls.blockingServerStreamingCall(call, SnapshotRequest.getDefaultInstance());
            while (replies.hasNext()) {
                replies.next().getBlob().writeTo(out);
            }
        } catch (StatusRuntimeException e) {
            if (isDown(e) || e.getCause() instanceof InterruptedException) {
                throw e;
            }
            throw new IOException(e.getMessage(), e);
        } finally {
            // etcd holds a read transaction for as long as the call is open.
            call.cancel("the download has ended", null);
        }
    }
}
