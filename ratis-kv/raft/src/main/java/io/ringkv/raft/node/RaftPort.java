package io.ringkv.raft.node;

import io.ringkv.file.ConnectionBudget;
import io.ringkv.raft.RaftTls;
import io.ringkv.raft.transfer.SnapshotReceiver;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;

/**
 * Configures the gRPC server on the Raft port, so that it serves only the calls between members, within limits.
 *
 * <p>Ratis always starts its admin and client services, on this port unless they get ports of their own (Ratis:
 * {@code GrpcServicesImpl.Builder#newServer}). They would let anyone change voters or delete a group with its files.
 * RingKV makes such requests only within the process.
 */
public final class RaftPort implements GrpcServices.Customizer {
    /** Each replica that is a follower has two open calls from its leader. */
    private static final int CALLS_MAX = 16_384;

    private static final long HANDSHAKE_TIMEOUT_SECONDS = 20;

    /** A connection is pinged after this much silence, and closed after as much again. */
    private static final long KEEP_ALIVE_SECONDS = 30;

    private static final Set<String> SERVED = Set.of(
            SnapshotReceiver.UPLOAD.getFullMethodName(),
            RaftServerProtocolServiceGrpc.getAppendEntriesMethod().getFullMethodName(),
            RaftServerProtocolServiceGrpc.getInstallSnapshotMethod().getFullMethodName(),
            RaftServerProtocolServiceGrpc.getRequestVoteMethod().getFullMethodName(),
            RaftServerProtocolServiceGrpc.getStartLeaderElectionMethod().getFullMethodName());

    private final RaftTls tls;
    private final ServerInterceptor interceptor;

    /** @param interceptor sees each served call */
    public RaftPort(RaftTls tls, ServerInterceptor interceptor) {
        this.tls = tls;
        this.interceptor = interceptor;
    }

    @Override
    public NettyServerBuilder customize(NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
        builder.intercept(interceptor);
        return new ConnectionLimits(ConnectionBudget.OF_PROCESS.perRaftPort(), CALLS_MAX)
                .applyTo(builder, tls)
                .intercept(RaftPort::refuseOthers)
                .handshakeTimeout(HANDSHAKE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS);
    }

    private static <Q, R> ServerCall.Listener<Q> refuseOthers(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        if (SERVED.contains(call.getMethodDescriptor().getFullMethodName())) {
            return next.startCall(call, headers);
        }
        call.close(
                Status.UNIMPLEMENTED.withDescription("the Raft port serves only replication and elections"),
                new Metadata());
        return new ServerCall.Listener<>() {};
    }
}
