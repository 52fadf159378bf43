package io.ringkv.server.barrier;

import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.jvm.Warmth;
import io.ringkv.server.proto.ConfirmTermsReply;
import io.ringkv.server.proto.ConfirmTermsRequest;
import io.ringkv.server.proto.GroupTerm;
import io.ringkv.server.proto.PeerGrpc;
import io.ringkv.server.proto.TermStreamGrpc;
import io.ringkv.server.replica.ShardReplica;
import java.time.InstantSource;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers other servers' barrier requests with the terms of this server's divisions. A request meant for another
 * cluster or server, as happens when an address is reused, gets NO for every group.
 *
 * <p>Runs on an event loop and reads only in-memory state.
 */
public final class TermConfirmationService extends PeerGrpc.PeerImplBase {
    private static final int UNREAD_REPLIES_MAX = 128;

    private final Supplier<ByteString> cluster;
    private final ServerId self;
    private final Function<GroupId, @Nullable ShardReplica> replicas;
    private final Consumer<ServerId> onProbe;
    private final InstantSource wallClock;

    /**
     * A service of one server.
     *
     * @param cluster id of the cluster as bytes; empty before the server has joined one
     * @param replicas this server's replica of a group, looked up for each request; null when there is none
     * @param onProbe receives the sender of a request without groups, which is a liveness probe
     * @param wallClock this machine's time of day, for the answer to a probe
     */
    public TermConfirmationService(
            Supplier<ByteString> cluster,
            ServerId self,
            Function<GroupId, @Nullable ShardReplica> replicas,
            Consumer<ServerId> onProbe,
            InstantSource wallClock) {
        this.wallClock = wallClock;
        this.onProbe = onProbe;
        this.cluster = cluster;
        this.self = self;
        this.replicas = replicas;
    }

    @Override
    public void confirmTerms(ConfirmTermsRequest request, StreamObserver<ConfirmTermsReply> observer) {
        observer.onNext(answer(request));
        observer.onCompleted();
    }

    /** The service that gives the same answers on a stream. */
    public BindableService streaming() {
        return new TermStreamGrpc.TermStreamImplBase() {
            @Override
            public StreamObserver<ConfirmTermsRequest> confirm(StreamObserver<ConfirmTermsReply> replies) {
                return new Call((ServerCallStreamObserver<ConfirmTermsReply>) replies);
            }
        };
    }

    private ConfirmTermsReply answer(ConfirmTermsRequest request) {
        ByteString own = cluster.get();
        boolean meant =
                !own.isEmpty() && own.equals(request.getClusterId()) && request.getIntendedServerId() == self.value();
        ConfirmTermsReply.Builder reply =
                ConfirmTermsReply.newBuilder().setServerId(self.value()).setRound(request.getRound());
        for (GroupTerm asked : request.getGroupsList()) {
            reply.addTerms(meant ? termOf(asked) : 0);
        }
        if (meant && request.getGroupsCount() == 0 && request.getAskingServerId() != 0) {
            onProbe.accept(new ServerId(request.getAskingServerId()));
        }
        if (request.getGroupsCount() == 0) {
            // Also before this server has joined, because the asking server counts every answer as a clock.
            reply.setWallMillis(wallClock.millis()).setJvmUptimeMillis(Warmth.ownUptimeMillis());
        }
        return reply.build();
    }

    private long termOf(GroupTerm asked) {
        ShardReplica replica = replicas.apply(new GroupId(new UUID(asked.getGroupIdHigh(), asked.getGroupIdLow())));
        return replica == null ? 0 : replica.termIfRunning();
    }

    /** One stream. It ends if the other server does not read its replies. */
    private final class Call implements StreamObserver<ConfirmTermsRequest> {
        private final ServerCallStreamObserver<ConfirmTermsReply> replies;
        private int unread;
        private boolean hasEnded;

        Call(ServerCallStreamObserver<ConfirmTermsReply> replies) {
            this.replies = replies;
            replies.setOnCancelHandler(() -> hasEnded = true);
            replies.onNext(ConfirmTermsReply.getDefaultInstance());
        }

        @Override
        public void onNext(ConfirmTermsRequest request) {
            unread = replies.isReady() ? 0 : unread + 1;
            if (unread > UNREAD_REPLIES_MAX) {
                onCompleted();
            } else if (!hasEnded) {
                replies.onNext(answer(request));
            }
        }

        @Override
        public void onError(Throwable cause) {
            hasEnded = true;
        }

        @Override
        public void onCompleted() {
            if (!hasEnded) {
                hasEnded = true;
                replies.onCompleted();
            }
        }
    }
}
