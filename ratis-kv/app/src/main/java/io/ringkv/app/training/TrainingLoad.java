package io.ringkv.app.training;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.Compare;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RequestOp;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.WatchCreateRequest;
import com.ibm.etcd.api.WatchGrpc;
import com.ibm.etcd.api.WatchRequest;
import com.ibm.etcd.api.WatchResponse;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The usual calls, on the native port and the etcd port. Each round sends them alone and in bursts, because the
 * compiler leaves out the branches that the profiles never took. Used by one thread.
 */
final class TrainingLoad implements AutoCloseable {
    private static final int KEYS = 10_000;
    private static final int LONE_CALLS = 400;
    private static final int BURSTS = 24;
    private static final int BURST_CALLS = 128;
    private static final int TIMEOUT_SECONDS = 30;

    private final Random random = new Random(1);
    private final EventLoops loops = EventLoops.start(1, "training");
    private final RingKvClient client;
    private final List<ManagedChannel> ports;
    private int succeeded;

    /** @param etcdPorts a peer's, and then that of the trained node */
    TrainingLoad(String endpoints, List<String> etcdPorts) {
        this.client = RingKvClient.connect(ClientOptions.of(endpoints));
        this.ports = etcdPorts.stream()
                .map(address -> Channels.open(HostPort.parse(address), loops, loops.group()))
                .toList();
    }

    /** Single calls may fail, as they do while the trained node is down. */
    void run(int rounds) throws IOException, InterruptedException {
        for (int round = 0; round < rounds; round++) {
            succeeded = 0;
            for (Supplier<Future<?>> call : List.<Supplier<Future<?>>>of(this::nativeCall, this::etcdCall)) {
                send(call, LONE_CALLS, 1);
                send(call, BURSTS, BURST_CALLS);
            }
            if (succeeded == 0) {
                throw new IOException("No call of the training has succeeded");
            }
        }
    }

    /** Keeps the load up while the trained node catches up, and then watches some keys through its port. */
    void runUntilAllPortsServe(BooleanSupplier isNodeAlive) throws IOException, InterruptedException {
        ManagedChannel trained = ports.get(1);
        while (!succeeds(stubOf(trained)
                .range(RangeRequest.newBuilder().setKey(etcdKey()).build()))) {
            if (!isNodeAlive.getAsBoolean()) {
                throw new IOException("The trained node has not started");
            }
            send(this::nativeCall, LONE_CALLS / 4, 1);
            trained.resetConnectBackoff();
        }
        WatchCreateRequest.Builder watch = WatchCreateRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("key/1"))
                .setRangeEnd(ByteString.copyFromUtf8("key/2"));
        WatchGrpc.newStub(trained)
                .watch(new DiscardedEvents())
                .onNext(WatchRequest.newBuilder().setCreateRequest(watch).build());
    }

    private void send(Supplier<Future<?>> call, int times, int callsAtOnce) throws InterruptedException {
        for (int time = 0; time < times; time++) {
            List<Future<?>> calls = new ArrayList<>();
            while (calls.size() < callsAtOnce) {
                calls.add(call.get());
            }
            for (Future<?> sent : calls) {
                succeeded += succeeds(sent) ? 1 : 0;
            }
        }
    }

    private static boolean succeeds(Future<?> call) throws InterruptedException {
        try {
            call.get();
            return true;
        } catch (ExecutionException e) {
            return false;
        }
    }

    private Future<?> nativeCall() {
        Bytes key = Bytes.utf8(key());
        Bytes other = Bytes.utf8(key());
        Bytes value = Bytes.copyOf(value());
        return switch (random.nextInt(20)) {
            case 0 -> client.delete(key);
            case 1 ->
                client.transact(transaction -> transaction
                        .getAll(List.of(key, other))
                        .thenApply(read -> transaction.put(key, value).put(other, value)));
            default -> random.nextBoolean() ? client.put(key, value) : client.get(key);
        };
    }

    private Future<?> etcdCall() {
        KVGrpc.KVFutureStub kv = stubOf(ports.get(random.nextInt(4) == 0 ? 0 : 1));
        ByteString key = etcdKey();
        PutRequest put = PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFrom(value()))
                .build();
        RangeRequest get = RangeRequest.newBuilder().setKey(key).build();
        return switch (random.nextInt(20)) {
            case 0 -> kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
            case 1 ->
                kv.range(get.toBuilder()
                        .setRangeEnd(key.concat(ByteString.copyFromUtf8("5")))
                        .setLimit(10)
                        .build());
            case 2, 3 ->
                kv.txn(TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder()
                                .setKey(key)
                                .setTarget(Compare.CompareTarget.MOD)
                                .setModRevision(0))
                        .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                        .addFailure(RequestOp.newBuilder().setRequestRange(get))
                        .build());
            default -> random.nextBoolean() ? kv.put(put) : kv.range(get);
        };
    }

    private static KVGrpc.KVFutureStub stubOf(ManagedChannel port) {
        return KVGrpc.newFutureStub(port).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private String key() {
        return "key/" + random.nextInt(KEYS);
    }

    private ByteString etcdKey() {
        return ByteString.copyFromUtf8(key());
    }

    private byte[] value() {
        byte[] value = new byte[random.nextInt(4) == 0 ? 1_024 : 100];
        random.nextBytes(value);
        return value;
    }

    @Override
    public void close() {
        ports.forEach(ManagedChannel::shutdownNow);
        client.close();
        loops.close();
    }

    private static final class DiscardedEvents implements StreamObserver<WatchResponse> {
        @Override
        public void onNext(WatchResponse events) {}

        @Override
        public void onError(Throwable cause) {}

        @Override
        public void onCompleted() {}
    }
}
