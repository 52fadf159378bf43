package io.ringkv.bench;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.PutResponse;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.StatusRequest;
import io.etcd.jetcd.api.StatusResponse;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.ringkv.cli.bench.Target;
import io.ringkv.client.Bytes;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * etcd, through jetcd's generated gRPC stubs on one connection to the leader. Replies are handled on the event loop,
 * which saves the thread switch and the retry layer of jetcd's high-level client. Reads are linearizable by default.
 */
final class EtcdTarget implements Target {
    private final KVGrpc.KVStub kv;

    private EtcdTarget(ManagedChannel leader) {
        kv = KVGrpc.newStub(leader);
    }

    static Target connect(List<InetSocketAddress> servers) throws IOException {
        for (InetSocketAddress server : servers) {
            ManagedChannel channel = NettyChannelBuilder.forAddress(server)
                    .usePlaintext()
                    .directExecutor()
                    .disableRetry()
                    .build();
            boolean leads = false;
            try {
                StatusResponse status = MaintenanceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(PeerCalls.TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                        .status(StatusRequest.getDefaultInstance());
                leads = status.getLeader() == status.getHeader().getMemberId();
                if (leads) {
                    return new EtcdTarget(channel);
                }
            } finally {
                if (!leads) {
                    channel.shutdownNow();
                }
            }
        }
        throw new IOException("etcd has no leader");
    }

    @Override
    public CompletableFuture<?> put(Bytes key, Bytes value) {
        Reply<PutResponse> reply = new Reply<>();
        stub().put(PutRequest.newBuilder().setKey(of(key)).setValue(of(value)).build(), reply);
        return reply;
    }

    @Override
    public CompletableFuture<?> get(Bytes key) {
        Reply<RangeResponse> reply = new Reply<>();
        stub().range(RangeRequest.newBuilder().setKey(of(key)).build(), reply);
        return reply.thenAccept(response -> Target.checkFound(key, response.getKvsCount() == 1));
    }

    private KVGrpc.KVStub stub() {
        return kv.withDeadlineAfter(PeerCalls.TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static ByteString of(Bytes bytes) {
        return ByteString.copyFrom(bytes.asByteBuffer());
    }

    private static final class Reply<T> extends CompletableFuture<T> implements StreamObserver<T> {
        @Override
        public void onNext(T response) {
            complete(response);
        }

        @Override
        public void onError(Throwable error) {
            completeExceptionally(PeerCalls.failure(error));
        }

        @Override
        public void onCompleted() {}
    }
}
