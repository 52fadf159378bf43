package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.ibm.etcd.api.RangeResponse;
import io.grpc.Status;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.ringkv.admission.Admission;
import io.ringkv.admission.CpuPressure;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.Reservation;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.Await;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.etcd.api.ClusterMethods;
import io.ringkv.etcd.api.Methods;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdConnection;
import io.ringkv.etcd.call.KeyspaceMetrics;
import io.ringkv.etcd.call.PasswordHashes;
import io.ringkv.etcd.call.TokensInUse;
import io.ringkv.etcd.keyspace.RemoteKeyspace;
import io.ringkv.etcd.transport.Connections;
import io.ringkv.fairness.FairShares;
import io.ringkv.fairness.Work;
import io.ringkv.gateway.http.OriginCheck;
import io.ringkv.gateway.net.GatewayConnection;
import io.ringkv.memory.PortMemory;
import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.TxnOp;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An etcd port that runs on the test's thread in virtual time, in front of a real shard. Its requests to the shard wait
 * until the test applies or fails them, and their replies until the test delivers them, so that a seed decides every
 * race.
 */
final class SimulatedPort implements AutoCloseable {
    static final long SEED = Long.getLong("ringkv.seed", 1);
    static final int TIMES = Integer.getInteger("ringkv.fuzz.times", 1);

    /** Seeds the lease ids, which must differ between the ports of one cluster. */
    private static final AtomicLong IDS = new AtomicLong();

    final PortMemory memory = new PortMemory(64 << 20);

    /** How each call has ended. */
    final List<Status> outcomes = new ArrayList<>();

    private final ShardCalls shard;
    private final EmbeddedChannel home = new EmbeddedChannel();
    private final List<EmbeddedChannel> channels = new ArrayList<>(List.of(home));
    private final Admission admission = new Admission(true, Duration.ofHours(1), this::nanos, CpuPressure.NONE);
    private final FairShares shares = admission.inPorts();
    private final AtomicLong watches = new AtomicLong();
    private final Connections connections;
    private final EtcdConnection connection;
    private final List<Exchange> exchanges = new ArrayList<>();
    private final List<Call> calls = new ArrayList<>();
    private final List<Throwable> escaped = new ArrayList<>();

    SimulatedPort(EmbeddedCluster cluster) {
        home.freezeTime();
        shard = ShardCalls.of(cluster.client());
        RemoteKeyspace keyspace = new RemoteKeyspace(
                new HeldCalls(),
                "default",
                () -> 1,
                1,
                () -> 0,
                home.eventLoop(),
                admission,
                new SplittableRandom(IDS.incrementAndGet()),
                revision -> CompletableFuture.allOf());
        var metrics = new KeyspaceMetrics.Registry(() -> 0, new LatencyHistogram());
        var server = new EtcdConnection.Server(
                cluster.server(cluster.runningServers().get(0)).access(),
                new PasswordHashes(
                        cluster.server(cluster.runningServers().get(0)).access()),
                new TokensInUse(),
                InstantSource.system(),
                memory,
                admission,
                name -> keyspace,
                cluster.client()::admin,
                (method, status) -> outcomes.add(status),
                metrics,
                () -> true,
                () -> FeatureLevel.HIGHEST,
                false);
        var port = new EtcdConnection.Port("default", true);
        var members = new ClusterMethods(
                () -> CompletableFuture.completedFuture(ClusterStatus.getDefaultInstance()),
                ServerStatus::getDefaultInstance,
                "3.5.24",
                home.eventLoop(),
                metrics);
        connections = new Connections(
                server, port, new Methods(members, watches), "3.5.24", new OriginCheck(List.of()), Runnable::run);
        connection = new EtcdConnection(server, port, home);
    }

    private long nanos() {
        return home.eventLoop().ticker().nanoTime();
    }

    /** Reports the requests of other keyspaces: one that is quiet and has this latency, and one with this much work. */
    void besideOthers(Duration latency, int floodBytes) {
        shares.finished(new Work("flood", Work.Kind.OTHER, floodBytes), 0, 0, nanos());
        for (int i = 0; i < 4; i++) {
            shares.finished(new Work("quiet", Work.Kind.WRITE, 0), 0, latency.toNanos(), nanos());
        }
    }

    Methods methods() {
        return connections.methods();
    }

    /** Opens a connection that takes bytes. */
    EmbeddedChannel connect() {
        EmbeddedChannel channel = new EmbeddedChannel();
        channel.freezeTime();
        GatewayConnection last = new GatewayConnection(channel, connections.open(channel), memory, 1);
        channel.pipeline()
                .addLast(
                        new ChannelInboundHandlerAdapter() {
                            @Override
                            public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                                escaped.add(cause);
                                context.fireExceptionCaught(cause);
                            }
                        },
                        last);
        channels.add(channel);
        return channel;
    }

    /** Starts a call without a connection, and sends its first request. */
    Call start(String jsonPath, Message request) {
        Call call = new Call(connections.methods().ofJson(jsonPath));
        calls.add(call);
        call.call.receive(request.toByteArray());
        return call;
    }

    /** Runs a call to its successful end, while all other requests to the shard keep waiting. */
    <T> T ask(String jsonPath, Message request, Class<T> type) {
        runTasks();
        List<Exchange> others = List.copyOf(exchanges);
        Call call = start(jsonPath, request);
        while (call.status == null) {
            // A slowed call waits for its turn, and a long poll may begin meanwhile.
            if (List.copyOf(exchanges).stream().noneMatch(each -> !others.contains(each) && advance(each))) {
                pass(Duration.ofMillis(10));
            }
        }
        assertThat(call.status).as("seed %d: %s", SEED, jsonPath).matches(Status::isOk);
        return type.cast(call.take().get(0));
    }

    /** Applies one request to the shard or delivers its reply, or fails it before it is applied. */
    void step(RandomGenerator random) {
        runTasks();
        if (exchanges.isEmpty() || random.nextInt(10) == 0) {
            pass(Duration.ofMillis(300));
            return;
        }
        Exchange exchange = exchanges.get(random.nextInt(exchanges.size()));
        if (exchange.answer == null && random.nextInt(12) == 0) {
            exchange.answer = CompletableFuture.failedFuture(new RingKvException(ErrorCode.UNAVAILABLE, "No leader"));
        } else {
            advance(exchange);
        }
    }

    /** Answers all requests, except long polls that have nothing to report. */
    void settle() {
        boolean hasMoved = true;
        while (hasMoved) {
            runTasks();
            hasMoved = false;
            for (Exchange exchange : List.copyOf(exchanges)) {
                hasMoved |= advance(exchange);
            }
        }
    }

    /** The timeouts of the requests to the shard that wait. */
    List<Duration> timeouts() {
        return exchanges.stream().map(exchange -> exchange.request.timeout()).toList();
    }

    void pass(Duration time) {
        channels.forEach(channel -> channel.advanceTimeBy(time.toMillis(), TimeUnit.MILLISECONDS));
        runTasks();
    }

    private void runTasks() {
        do {
            channels.forEach(EmbeddedChannel::runPendingTasks);
        } while (channels.stream().anyMatch(EmbeddedChannel::hasPendingTasks));
    }

    private boolean advance(Exchange exchange) {
        CompletableFuture<Reply> answer = exchange.answer;
        if (answer == null) {
            return exchange.apply();
        }
        exchanges.remove(exchange);
        var unused = answer.whenComplete((reply, failure) -> {
            if (failure == null) {
                exchange.result.complete(reply);
            } else {
                exchange.result.completeExceptionally(failure);
            }
        });
        runTasks();
        return true;
    }

    /** Lets all clients leave, and checks that the port has hit no bug and keeps nothing of them. */
    @Override
    public void close() {
        calls.forEach(call -> call.call.close());
        for (EmbeddedChannel channel : channels.subList(1, channels.size())) {
            // Bypasses the graceful shutdown of the handlers, as a lost connection does.
            channel.unsafe().close(channel.newPromise());
        }
        for (int second = 0; second < 3; second++) {
            settle();
            pass(Duration.ofSeconds(1));
        }
        channels.forEach(EmbeddedChannel::finishAndReleaseAll);
        assertThat(escaped).isEmpty();
        assertThat(outcomes)
                .noneMatch(status -> status.getCode() == Status.Code.INTERNAL
                        && !String.valueOf(status.getDescription()).startsWith("ringkv: the request cannot be parsed"));
        assertThat(memory.turns().used()).isZero();
        assertThat(memory.queue().used()).isZero();
        assertThat(watches).as("open watches").hasValue(0);
        assertThat(memory.usedBytes()).as("bytes that the port still holds").isZero();
    }

    /** A call whose client reads only when the test says so. */
    final class Call implements EtcdCall.Transport {
        final EtcdCall call;

        @Nullable
        Status status;

        private final List<Message> replies = new ArrayList<>();
        private final List<Runnable> whenRead = new ArrayList<>();

        Call(EtcdCall.Route route) {
            call = EtcdCall.start(connection, route, "", false, this);
        }

        /** Reads the replies that have arrived. */
        List<Message> take() {
            List<Message> taken = List.copyOf(replies);
            replies.clear();
            whenRead.forEach(Runnable::run);
            whenRead.clear();
            return taken;
        }

        @Override
        public void send(Message reply, Runnable sent) {
            replies.add(reply);
            whenRead.add(sent);
        }

        @Override
        public void sendPart(Message outline, RangeResponse keys, boolean beginsGap, Runnable sent) {
            send(keys, sent);
        }

        @Override
        public void end(Status end) {
            status = end;
        }

        @Override
        public long copies() {
            return 2;
        }
    }

    private final class Exchange {
        final OperationRequest request;
        final CompletableFuture<Reply> result = new CompletableFuture<>();

        @Nullable
        CompletableFuture<Reply> answer;

        Exchange(OperationRequest request) {
            this.request = request;
        }

        /** Returns false for a long poll that the shard would not answer yet. */
        boolean apply() {
            KeyspaceReadOp read = request.type() == OperationType.OPERATION_TYPE_KEYSPACE_READ
                    ? KeyspaceCalls.body(
                            KeyspaceReadOp.parser(),
                            Reply.newBuilder().setBody(request.body()).build())
                    : KeyspaceReadOp.getDefaultInstance();
            boolean isPoll = read.getChanges().getWait();
            ByteString body = isPoll
                    ? read.toBuilder()
                            .setChanges(read.getChanges().toBuilder().clearWait())
                            .build()
                            .toByteString()
                    : request.body();
            CompletableFuture<Reply> sent = shard.call(new OperationRequest(
                    request.type(), body, request.target(), request.consistency(), request.bulk(), Await.DEADLINE));
            Reply reply = sent.exceptionally(
                            failure -> Reply.newBuilder().setCode(1).build())
                    .join();
            if (isPoll
                    && reply.getCode() == 0
                    && KeyspaceCalls.body(KeyspacePage.parser(), reply).getRevision() <= read.getRevision()) {
                return false;
            }
            // The client's thread may still be running the callbacks of its own future, and would take on new ones.
            answer = new CompletableFuture<>();
            try {
                answer.complete(sent.join());
            } catch (CompletionException e) {
                answer.completeExceptionally(e);
            }
            return true;
        }
    }

    private final class HeldCalls implements ShardCalls {
        @Override
        public CompletableFuture<Reply> call(OperationRequest request) {
            Exchange exchange = new Exchange(request);
            exchanges.add(exchange);
            return exchange.result;
        }

        @Override
        public CompletableFuture<Reply> call(Reservation reservation, TxnOp operation, Duration timeout) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Reservation> reserve(ShardId id, Duration timeout) {
            throw new UnsupportedOperationException();
        }
    }
}
