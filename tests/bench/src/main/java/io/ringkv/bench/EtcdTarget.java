package io.ringkv.bench;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.AuthenticateRequest;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrantResponse;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.PutResponse;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.StatusRequest;
import io.etcd.jetcd.api.StatusResponse;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.etcd.jetcd.api.lock.LockGrpc;
import io.etcd.jetcd.api.lock.LockRequest;
import io.etcd.jetcd.api.lock.LockResponse;
import io.etcd.jetcd.api.lock.UnlockRequest;
import io.etcd.jetcd.api.lock.UnlockResponse;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.ringkv.cli.bench.BenchData;
import io.ringkv.cli.bench.Target;
import io.ringkv.client.Bytes;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * etcd or RingKV's etcd port, through jetcd's generated gRPC stubs on one connection to the leader. Replies are handled
 * on the event loop, which saves the thread switch and the retry layer of jetcd's high-level client. Reads are
 * linearizable by default.
 */
final class EtcdTarget implements FeatureTarget {
    /** As in etcdctl and in RingKV's own client. */
    private static final int USUAL_TIMEOUT_MILLIS = 5_000;

    private static final int PAGE_KEYS = 500;
    private static final int COMPARED_KEYS = 1_000;

    private final KVGrpc.KVStub kv;
    private final WatchGrpc.WatchStub watches;
    private final LockGrpc.LockStub locks;
    private final LeaseGrpc.LeaseStub leases;
    private final Queue<Long> idleLeases = new ConcurrentLinkedQueue<>();

    /** For each key that no caller of {@link #compareAndPut} is writing, a compare with its revision. */
    private final Queue<Compare> idleKeys = new ConcurrentLinkedQueue<>();

    private final int timeoutMillis;

    private EtcdTarget(Channel channel, int timeoutMillis) {
        this.timeoutMillis = timeoutMillis;
        kv = KVGrpc.newStub(channel);
        watches = WatchGrpc.newStub(channel);
        locks = LockGrpc.newStub(channel);
        leases = LeaseGrpc.newStub(channel);
    }

    static Target balanced(List<InetSocketAddress> servers) {
        return new EtcdTarget(allOf(servers), USUAL_TIMEOUT_MILLIS);
    }

    /** Uses all members that are connected in turn, as etcd's own client does. */
    @SuppressWarnings("deprecation") // the alternative to nameResolverFactory is a registry for the whole JVM
    static Channel allOf(List<InetSocketAddress> servers) {
        return NettyChannelBuilder.forTarget("members")
                .nameResolverFactory(new FixedAddresses(servers))
                .defaultLoadBalancingPolicy("round_robin")
                .usePlaintext()
                .directExecutor()
                .build();
    }

    static EtcdTarget signIn(Channel channel, String user, String password) {
        Metadata token = new Metadata();
        token.put(
                Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
                AuthGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(PeerCalls.TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                        .authenticate(AuthenticateRequest.newBuilder()
                                .setName(user)
                                .setPassword(password)
                                .build())
                        .getToken());
        return new EtcdTarget(
                ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(token)),
                USUAL_TIMEOUT_MILLIS);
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
                    EtcdTarget target = new EtcdTarget(channel, PeerCalls.TIMEOUT_MILLIS);
                    for (int i = 0; i < COMPARED_KEYS; i++) {
                        target.idleKeys.add(unchanged(ByteString.copyFromUtf8("compared/" + i), 0));
                    }
                    return target;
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

    /**
     * Two round trips: one reads the accounts, one writes them if they are unchanged and otherwise reads them again.
     */
    @Override
    public CompletableFuture<?> add(Map<Bytes, Integer> amounts) {
        List<RequestOp> reads = amounts.keySet().stream()
                .map(key -> RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(of(key)))
                        .build())
                .toList();
        return txn(TxnRequest.newBuilder().addAllSuccess(reads))
                .thenCompose(read -> commit(read, reads, List.copyOf(amounts.values())));
    }

    private CompletableFuture<TxnResponse> commit(TxnResponse read, List<RequestOp> reads, List<Integer> amounts) {
        TxnRequest.Builder request = TxnRequest.newBuilder().addAllFailure(reads);
        for (int i = 0; i < reads.size(); i++) {
            KeyValue account = read.getResponses(i).getResponseRange().getKvs(0);
            long balance = Long.parseLong(account.getValue().toStringUtf8()) + amounts.get(i);
            request.addCompare(unchanged(account.getKey(), account.getModRevision()));
            request.addSuccess(RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder()
                            .setKey(account.getKey())
                            .setValue(ByteString.copyFromUtf8(Long.toString(balance)))));
        }
        return txn(request)
                .thenCompose(reply -> reply.getSucceeded()
                        ? CompletableFuture.completedFuture(reply)
                        : commit(reply, reads, amounts));
    }

    /** An update as Kubernetes sends it: put the key if it has the known revision, and otherwise read it. */
    CompletableFuture<?> compareAndPut(Bytes value) {
        Compare compare = idleKeys.remove();
        ByteString key = compare.getKey();
        TxnRequest.Builder request = TxnRequest.newBuilder().addCompare(compare);
        request.addSuccessBuilder().getRequestPutBuilder().setKey(key).setValue(of(value));
        request.addFailureBuilder().getRequestRangeBuilder().setKey(key);
        return txn(request).thenAccept(reply -> {
            if (!reply.getSucceeded()) {
                throw new IllegalStateException(key.toStringUtf8() + " has changed, though nobody else writes it");
            }
            idleKeys.add(unchanged(key, reply.getHeader().getRevision()));
        });
    }

    private static Compare unchanged(ByteString key, long revision) {
        return Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.MOD)
                .setResult(Compare.CompareResult.EQUAL)
                .setModRevision(revision)
                .build();
    }

    /** Reads all keys with their values in pages, at the revision of the first page, and checks each page's count. */
    void list(BenchData data) {
        RangeRequest.Builder request = RangeRequest.newBuilder()
                .setRangeEnd(of(data.keyNumber(data.keys())))
                .setLimit(PAGE_KEYS);
        ByteString next = of(data.keyNumber(0));
        for (int left = data.keys(); left > 0; left -= PAGE_KEYS) {
            Reply<RangeResponse> reply = new Reply<>();
            stub().range(request.setKey(next).build(), reply);
            RangeResponse page = reply.join();
            if (page.getCount() != left || page.getKvsCount() != Math.min(left, PAGE_KEYS)) {
                throw new IllegalStateException("a page has " + page.getKvsCount() + " of " + page.getCount()
                        + " keys, but " + left + " are left");
            }
            if (request.getRevision() == 0) {
                request.setRevision(page.getHeader().getRevision());
            }
            next = page.getKvs(page.getKvsCount() - 1).getKey().concat(ByteString.copyFrom(new byte[1]));
        }
    }

    private CompletableFuture<TxnResponse> txn(TxnRequest.Builder request) {
        Reply<TxnResponse> reply = new Reply<>();
        stub().txn(request.build(), reply);
        return reply;
    }

    /**
     * Uses etcd's lock service. Each waiter keeps its lease from one acquisition to the next, like a session of etcd's
     * client.
     */
    @Override
    public CompletableFuture<?> lockAndRelease(Bytes name) {
        return lease().thenCompose(lease -> {
            Reply<LockResponse> locked = new Reply<>();
            locks.lock(
                    LockRequest.newBuilder().setName(of(name)).setLease(lease).build(), locked);
            return locked.thenCompose(held -> {
                Reply<UnlockResponse> unlocked = new Reply<>();
                locks.unlock(UnlockRequest.newBuilder().setKey(held.getKey()).build(), unlocked);
                return unlocked.thenRun(() -> idleLeases.add(lease));
            });
        });
    }

    CompletableFuture<Long> lease() {
        Long idle = idleLeases.poll();
        if (idle != null) {
            return CompletableFuture.completedFuture(idle);
        }
        Reply<LeaseGrantResponse> granted = new Reply<>();
        leases.leaseGrant(
                LeaseGrantRequest.newBuilder()
                        .setTTL(TimeUnit.DAYS.toSeconds(1))
                        .build(),
                granted);
        return granted.thenApply(LeaseGrantResponse::getID);
    }

    /** All watchers share one stream, as in etcd's own client. */
    @Override
    public Runnable watch(List<Bytes> keys, boolean prefixes, Runnable onEvent) throws InterruptedException {
        CountDownLatch created = new CountDownLatch(keys.size());
        StreamObserver<WatchRequest> stream = watches.watch(new StreamObserver<>() {
            @Override
            public void onNext(WatchResponse response) {
                if (response.getCreated()) {
                    created.countDown();
                }
                response.getEventsList().forEach(event -> onEvent.run());
            }

            /* Either the watchers were stopped, or the measurement will miss their events. */
            @Override
            public void onError(Throwable error) {}

            @Override
            public void onCompleted() {}
        });
        for (Bytes key : keys) {
            byte[] end = key.toByteArray();
            end[end.length - 1]++;
            stream.onNext(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setKey(of(key))
                            .setRangeEnd(prefixes ? ByteString.copyFrom(end) : ByteString.EMPTY))
                    .build());
        }
        if (!created.await(PeerCalls.TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
            throw new IllegalStateException("etcd did not create " + created.getCount() + " of the watchers");
        }
        return () -> stream.onError(new CancellationException("the measurement is over"));
    }

    private KVGrpc.KVStub stub() {
        return kv.withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS);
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
