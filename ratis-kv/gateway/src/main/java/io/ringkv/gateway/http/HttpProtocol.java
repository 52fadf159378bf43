package io.ringkv.gateway.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.util.AsciiString;
import io.netty.util.ReferenceCountUtil;
import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.gateway.json.Json;
import io.ringkv.gateway.kv.Login;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.GatewayCall;
import io.ringkv.gateway.net.Protocol;
import io.ringkv.gateway.net.Reservation;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** HTTP/1.1 on one connection. Pipelined requests run one after the other. */
public final class HttpProtocol implements Protocol {
    /** Room for several keys of the largest size, percent-encoded. */
    private static final int LINE_BYTES_MAX = 32 << 10;

    /** Room for the event id of a watch of the most shards that a cluster may have. */
    private static final int HEADER_BYTES_MAX = 1 << 20;

    private static final int HEADER_FIELDS_MAX = 1_024;

    /** Only before the first request. Later, a close could cross the next request of a pool or a load balancer. */
    private static final int IDLE_SECONDS = 60;

    /** Longer than pools and load balancers keep an idle connection, so that it ends only abandoned ones. */
    private static final int POOLED_IDLE_SECONDS = 7_200;

    private static final Pattern PROBE = Pattern.compile("/(livez|readyz|health)(\\?.*)?");
    private static final byte[] CONTINUE = "HTTP/1.1 100 Continue\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final Pattern AUTHORITY = Pattern.compile("(?i)^https?://[^/?]*");

    private final Routes routes;
    private final OriginCheck origins;
    private final Login login;
    private final InstantSource clock;
    private final long bodyBytesMax;
    private Decoder decoder = new Decoder();
    private @Nullable HttpRequest head;
    private ByteArrayOutputStream body = new ByteArrayOutputStream(0);

    /** The status of the refusal that ends this connection, if its code does not determine it. */
    private int refusalStatus;

    /** The body that is being sent. No further request is read then. */
    private @Nullable BodyStream stream;

    private boolean hasHadRequest;
    private boolean isChunked;
    private boolean hasLastResponse;
    private boolean closed;
    /** Set if the connection is beyond the limit of its port. */
    private @Nullable RingKvException portFull;

    /** Starts a connection. */
    public HttpProtocol(Routes routes, OriginCheck origins, Login login, InstantSource clock) {
        this(routes, origins, login, clock, Json.REQUEST_BYTES_MAX);
    }

    /** For a port that takes longer bodies. */
    public HttpProtocol(Routes routes, OriginCheck origins, Login login, InstantSource clock, long bodyBytesMax) {
        this.bodyBytesMax = bodyBytesMax;
        this.clock = clock;
        this.login = login;
        this.routes = routes;
        this.origins = origins;
    }

    @Override
    public void open(Channel channel) {
        login.attach(channel);
    }

    @Override
    public boolean restrictToProbe(RingKvException refusal) {
        portFull = refusal;
        return true;
    }

    @Override
    public @Nullable GatewayCall next(ByteBuf input, boolean ended) {
        if (stream != null) {
            return nextPiece(stream, ended);
        } else if (hasLastResponse) {
            return GatewayCall.last(new byte[0]);
        }
        while (input.isReadable()) {
            int before = input.readableBytes();
            List<Object> parts = decoder.step(input);
            GatewayCall call = null;
            try {
                for (Object part : parts) {
                    call = take((HttpObject) part);
                }
            } finally {
                parts.forEach(ReferenceCountUtil::release);
            }
            if (call != null || (parts.isEmpty() && input.readableBytes() == before)) {
                return call;
            }
        }
        return null;
    }

    /**
     * Each piece is a call, so the connection asks for it only when it has room. A client that stops sending has left.
     */
    private GatewayCall nextPiece(BodyStream open, boolean inputEnded) {
        if (open.hasEnded() || inputEnded) {
            return GatewayCall.last(isChunked ? chunk(new byte[0]) : new byte[0]);
        }
        return memory -> open.next(memory).thenApply(piece -> isChunked && piece.length > 0 ? chunk(piece) : piece);
    }

    private static byte[] chunk(byte[] piece) {
        byte[] size = (Integer.toHexString(piece.length) + "\r\n").getBytes(StandardCharsets.US_ASCII);
        return ByteBuffer.allocate(size.length + piece.length + 2)
                .put(size)
                .put(piece)
                .put((byte) '\r')
                .put((byte) '\n')
                .array();
    }

    private @Nullable GatewayCall take(HttpObject part) {
        if (part.decoderResult().isFailure()) {
            throw unreadable(part.decoderResult().cause());
        }
        if (part instanceof HttpRequest request) {
            if (portFull != null && !PROBE.matcher(request.uri()).matches()) {
                throw portFull;
            }
            head = request;
            hasHadRequest = true;
            checkBody(HttpUtil.getContentLength(request, 0L));
            String coding = String.join(",", request.headers().getAll("Transfer-Encoding"));
            if (!coding.isEmpty() && !coding.equalsIgnoreCase("chunked")) {
                throw Failures.invalid("The Transfer-Encoding " + Failures.quoted(coding) + " is not chunked");
            }
            return HttpUtil.is100ContinueExpected(request) ? GatewayCall.of(CONTINUE) : null;
        }
        ByteBuf content = ((HttpContent) part).content();
        checkBody((long) body.size() + content.readableBytes());
        body.writeBytes(ByteBufUtil.getBytes(content));
        if (!(part instanceof LastHttpContent)) {
            return null;
        }
        GatewayCall call = new Exchange(Objects.requireNonNull(head), Bytes.wrap(body.toByteArray()));
        head = null;
        // A decoder keeps a buffer as large as its longest line.
        decoder = new Decoder();
        body = new ByteArrayOutputStream(0);
        return call;
    }

    private void checkBody(long bytes) {
        if (bytes > bodyBytesMax) {
            throw new RingKvException(
                    ErrorCode.FRAME_TOO_LARGE,
                    "The body is longer than " + bodyBytesMax + " bytes, which is the limit; a value may have "
                            + Limits.MAX_VALUE_BYTES);
        }
    }

    private RingKvException unreadable(Throwable cause) {
        if (cause instanceof TooLongHttpLineException) {
            refusalStatus = 414;
            return new RingKvException(
                    ErrorCode.FRAME_TOO_LARGE, "The request line is longer than " + LINE_BYTES_MAX + " bytes");
        }
        if (cause instanceof TooLongHttpHeaderException) {
            refusalStatus = 431;
            return new RingKvException(
                    ErrorCode.FRAME_TOO_LARGE,
                    "The headers are longer than " + HEADER_BYTES_MAX + " bytes or " + HEADER_FIELDS_MAX + " fields");
        }
        return RingKvException.builder(ErrorCode.MALFORMED_FRAME)
                .sentence("The request is not valid HTTP/1.1: " + Failures.quoted(String.valueOf(cause.getMessage())))
                .advice("This is the HTTP port; check the port number, the URL's encoding, and whether TLS is on")
                .build();
    }

    @Override
    public byte[] refusal(RingKvException reason) {
        if (stream != null) {
            // A stream reports its own failures. It found no memory for a piece, and only lags.
            return new byte[0];
        }
        int status = reason.code() == ErrorCode.DEADLINE_EXCEEDED_NOT_APPLIED ? 408 : refusalStatus;
        return (status == 0 ? Response.error(reason) : Response.error(status, reason))
                .encode(true, "close", clock.instant());
    }

    @Override
    public int idleSeconds() {
        return hasHadRequest ? POOLED_IDLE_SECONDS : IDLE_SECONDS;
    }

    @Override
    public long heldBytes() {
        return stream == null ? 0 : stream.heldBytes();
    }

    @Override
    public boolean isStreaming() {
        return stream != null;
    }

    @Override
    public void close() {
        closed = true;
        if (stream != null) {
            stream.close();
            stream = null;
        }
    }

    private final class Exchange implements GatewayCall {
        private final HttpRequest request;
        private final Bytes content;

        Exchange(HttpRequest request, Bytes content) {
            this.request = request;
            this.content = content;
        }

        @Override
        public CompletableFuture<byte[]> run(Reservation memory) {
            boolean isHead = request.method().name().equals("HEAD");
            String method = isHead ? "GET" : request.method().name();
            String[] target = AUTHORITY.matcher(request.uri()).replaceFirst("").split("\\?", 2);
            Request parsed = new Request(
                    method,
                    target[0],
                    target.length > 1 ? target[1] : "",
                    "",
                    request.headers(),
                    content,
                    memory,
                    login);
            hasLastResponse = portFull != null || !HttpUtil.isKeepAlive(request);
            String connection =
                    hasLastResponse ? "close" : request.protocolVersion().isKeepAliveDefault() ? "" : "keep-alive";
            return CompletableFuture.completedFuture(parsed)
                    .thenCompose(checked -> {
                        origins.check(checked);
                        return routes.handle(checked);
                    })
                    .exceptionally(failure -> Response.error(Failures.of(failure)))
                    .thenApply(response ->
                            response.status() == 401 ? response.with("WWW-Authenticate", challenge(parsed)) : response)
                    .thenApply(response -> response.stream() == null
                            ? response.encode(!isHead, connection, clock.instant())
                            : beginStream(response, isHead));
        }

        /** A browser is not offered Basic: it would ask for a password itself, and keep sending it after a sign-out. */
        private static String challenge(Request refused) {
            boolean isBrowser = refused.path().startsWith("/console/")
                    || refused.header("Sec-Fetch-Site") != null
                    || String.valueOf(refused.header("Accept")).startsWith("text/html,application/xhtml+xml");
            return (isBrowser ? "" : "Basic realm=\"RingKV\", charset=\"UTF-8\", ") + "Bearer realm=\"RingKV\"";
        }

        private byte[] beginStream(Response response, boolean isHead) {
            stream = response.stream();
            isChunked = request.protocolVersion().isKeepAliveDefault();
            hasLastResponse = true;
            if (closed || isHead) {
                close();
            }
            return (isChunked ? response.with("Transfer-Encoding", "chunked") : response)
                    .encode(false, "close", clock.instant());
        }

        @Override
        public boolean isRead() {
            return request.method().name().equals("GET");
        }
    }

    /** Netty's decoder, called step by step instead of from a channel, so that it parses no further than is needed. */
    private static final class Decoder extends HttpRequestDecoder {
        private int fields;

        Decoder() {
            super(LINE_BYTES_MAX, HEADER_BYTES_MAX, DEFAULT_MAX_CHUNK_SIZE);
        }

        @Override
        protected AsciiString splitHeaderName(byte[] line, int start, int length) {
            if (++fields > HEADER_FIELDS_MAX) {
                throw new TooLongHttpHeaderException();
            }
            return super.splitHeaderName(line, start, length);
        }

        @SuppressWarnings("NullAway") // Decoding does not use the context.
        List<Object> step(ByteBuf input) {
            List<Object> parts = new ArrayList<>(2);
            try {
                decode(null, input, parts);
            } catch (Exception e) {
                throw new RingKvException(ErrorCode.MALFORMED_FRAME, "The request is not valid HTTP/1.1", e);
            }
            return parts;
        }
    }
}
