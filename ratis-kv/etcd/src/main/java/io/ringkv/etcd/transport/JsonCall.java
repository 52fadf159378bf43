package io.ringkv.etcd.transport;

import com.google.protobuf.Message;
import com.ibm.etcd.api.RangeResponse;
import io.grpc.Status;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelOption;
import io.ringkv.client.Bytes;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdConnection;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.call.Method;
import io.ringkv.etcd.call.Method.Trait;
import io.ringkv.gateway.http.BodyStream;
import io.ringkv.gateway.http.Request;
import io.ringkv.gateway.http.Response;
import io.ringkv.gateway.net.Reservation;
import io.ringkv.memory.MemoryAccount;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One call over HTTP/1.1. An endless one, and a download, sends each reply as a chunk of its own, as clients expect.
 */
final class JsonCall implements EtcdCall.Transport, BodyStream {
    private static final String CONTENT_TYPE = "application/json";

    /** A longer reply is sent in chunks, so that its call holds the memory until the client has taken it. */
    private static final int CHUNK_BYTES = 256 << 10;

    private record Piece(byte[] bytes, Runnable sent) {}

    private final Method method;
    private final Channel channel;
    private final ReplyEncoder replies;
    private final EtcdCall call;
    private final Deque<Piece> pieces = new ArrayDeque<>();
    private final CompletableFuture<Response> response = new CompletableFuture<>();
    private final ChannelFutureListener onDisconnect = closed -> close();
    private CompletableFuture<byte[]> wanted = CompletableFuture.completedFuture(new byte[0]);
    private boolean hasStatus;
    private @Nullable JsonOutline parts;

    JsonCall(EtcdCall.Route route, Request request, EtcdConnection client, Channel channel, Executor worker) {
        this.method = route.method();
        this.channel = channel;
        this.replies = new ReplyEncoder(worker, channel);
        // The connection waits for this. The call could not, because the bodies of a burst may fill the memory.
        long requestBytes = request.body().size() > MemoryAccount.ALLOWANCE_BYTES
                ? 2L * request.body().size()
                : 0;
        request.memory().need(requestBytes);
        String token = tokenOf(request);
        this.call =
                EtcdCall.start(client, route, token, "true".equals(request.header("Grpc-Metadata-Hasleader")), this);
        call.prepayByConnection(requestBytes, request.body().size());
    }

    /** Empty if the request has none. */
    static String tokenOf(Request request) {
        return Objects.requireNonNullElse(
                request.header("Authorization"), request.headers().get("Grpc-Metadata-Token", ""));
    }

    CompletableFuture<Response> run(Bytes body) {
        var unused = channel.closeFuture().addListener(onDisconnect);
        try {
            if (method.trait() == Trait.REFUSES_IN_REPLY) {
                call.access().requireAny();
            } else if (method.trait() == Trait.WAITS) {
                noticeDisconnect();
            }
            List<byte[]> requests = JsonMessages.parse(body, method.request());
            if (requests.size() > 1 && method.takesOneRequest()) {
                throw EtcdError.other(Status.INVALID_ARGUMENT, "the body continues after the request");
            }
            requests.forEach(call::receive);
            call.endInput();
        } catch (RuntimeException e) {
            call.fail(e);
        }
        if (method.shape() == Method.Shape.ENDLESS || method.shape() == Method.Shape.DOWNLOAD) {
            beginStream();
        }
        return response;
    }

    private void beginStream() {
        response.complete(new Response(200, Map.of("Content-Type", CONTENT_TYPE), new byte[0], this));
    }

    /**
     * Makes the connection read during this request, so that it notices when the client disconnects. Otherwise a client
     * that has left would later hold a lock without knowing.
     */
    private void noticeDisconnect() {
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
        channel.eventLoop().execute(channel::read);
    }

    @Override
    public long copies() {
        return 6;
    }

    @Override
    public void send(Message reply, Runnable sent) {
        replies.encode(
                reply,
                message -> JsonMessages.print(message, method.shape() != Method.Shape.UNARY),
                bytes -> add(new Piece(bytes, sent)));
    }

    @Override
    public void sendPart(Message outline, RangeResponse keys, boolean beginsGap, Runnable sent) {
        JsonOutline open = parts == null ? new JsonOutline(outline) : parts;
        parts = open;
        replies.encode(keys, part -> open.part(keys, beginsGap), bytes -> add(new Piece(bytes, sent)));
        beginStream();
    }

    private void add(Piece piece) {
        pieces.add(piece);
        if (!wanted.isDone()) {
            wanted.complete(take());
        }
    }

    private byte[] take() {
        Piece piece = pieces.removeFirst();
        piece.sent.run();
        return piece.bytes;
    }

    @Override
    public void end(Status status) {
        replies.afterReplies(() -> {
            if (parts != null && !status.isOk()) {
                // The HTTP status has left, so only an incomplete body can tell the client.
                var unused = channel.close();
                return;
            }
            hasStatus = true;
            if (response.isDone()) {
                byte[] end = parts == null ? new byte[0] : parts.end();
                add(new Piece(status.isOk() ? end : JsonMessages.streamError(status), () -> {}));
                return;
            }
            if (status.isOk()) {
                respond();
            } else {
                response.complete(JsonMessages.error(status));
                close();
            }
        });
    }

    private void respond() {
        byte[] body = com.google.common.primitives.Bytes.concat(
                pieces.stream().map(Piece::bytes).toArray(byte[][]::new));
        pieces.clear();
        if (body.length <= CHUNK_BYTES) {
            response.complete(Response.of(200, CONTENT_TYPE, body));
            close();
            return;
        }
        for (int at = 0; at < body.length; at += CHUNK_BYTES) {
            pieces.add(new Piece(Arrays.copyOfRange(body, at, Math.min(body.length, at + CHUNK_BYTES)), () -> {}));
        }
        beginStream();
    }

    @Override
    public CompletableFuture<byte[]> next(Reservation memory) {
        if (!pieces.isEmpty()) {
            memory.need(pieces.getFirst().bytes.length);
            return CompletableFuture.completedFuture(take());
        }
        CompletableFuture<byte[]> piece = new CompletableFuture<>();
        wanted = piece;
        Future<?> timer = channel.eventLoop().schedule(() -> piece.complete(new byte[0]), 1, TimeUnit.SECONDS);
        return piece.whenComplete((bytes, failure) -> timer.cancel(false));
    }

    @Override
    public boolean hasEnded() {
        return hasStatus && pieces.isEmpty();
    }

    /** Returns 0, because the {@link EtcdCall} has already charged the memory of the unsent pieces. */
    @Override
    public long heldBytes() {
        return 0;
    }

    @Override
    public void close() {
        var unused = channel.closeFuture().removeListener(onDisconnect);
        call.close();
        if (!response.isDone()) {
            response.complete(JsonMessages.error(Status.CANCELLED));
        }
    }
}
