package io.ringkv.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.gateway.kv.TestLogins;
import io.ringkv.gateway.net.Reservation;
import io.ringkv.gateway.net.TestConnection;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class StreamedResponseTest {
    private final Routes routes = new Routes();
    private final TestConnection connection = new TestConnection(new HttpProtocol(
            routes,
            new OriginCheck(List.of()),
            TestLogins.failing("No operation is expected"),
            InstantSource.fixed(Instant.EPOCH)));
    private final Body body = new Body();
    private final Response response = new Response(200, Map.of(), new byte[0], body);

    private static final class Body implements BodyStream {
        CompletableFuture<byte[]> piece = new CompletableFuture<>();
        int requests;
        int closes;
        boolean ended;

        @Override
        public CompletableFuture<byte[]> next(Reservation memory) {
            requests++;
            piece = new CompletableFuture<>();
            return piece;
        }

        @Override
        public boolean hasEnded() {
            return ended;
        }

        @Override
        public long heldBytes() {
            return 0;
        }

        @Override
        public void close() {
            closes++;
        }
    }

    StreamedResponseTest() {
        routes.getPublic("/", request -> response);
    }

    private String produce(String piece) {
        body.piece.complete(piece.getBytes(StandardCharsets.US_ASCII));
        return connection.after(0);
    }

    @Test
    void sendsChunksUntilTheBodyEndsAndReadsNoFurtherRequest() {
        assertThat(connection.send("GET / HTTP/1.1\r\nConnection: close\r\n\r\nGET /other HTTP/1.1\r\n\r\n"))
                .contains("Transfer-Encoding: chunked")
                .doesNotContain("Content-Length");
        assertThat(produce("") + produce("0123456789")).isEqualTo("a\r\n0123456789\r\n");
        body.ended = true;

        assertThat(produce("z")).isEqualTo("1\r\nz\r\n0\r\n\r\n");
        assertThat(body.closes).isOne();
    }

    @Test
    void endsWhenTheClientLeaves() {
        assertThat(connection.send("GET / HTTP/1.0\r\n\r\n")).doesNotContain("chunked");
        assertThat(produce("plain")).isEqualTo("plain");
        connection.endInput();

        assertThat(produce("")).isEmpty();
        assertThat(body.closes).isOne();
    }

    @Test
    void asksForNoMoreThanASlowClientTakes() {
        connection.send("GET / HTTP/1.1\r\n\r\n");
        connection.takeReplies(false);
        for (int i = 0; i < 20; i++) {
            produce("x".repeat(1 << 20));
        }
        assertThat(body.requests).isEqualTo(4);

        connection.takeReplies(true);
        connection.after(0);
        assertThat(body.requests).isEqualTo(5);
    }

    @Test
    void closesTheBodyOfAHeadRequest() {
        assertThat(connection.send("HEAD / HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 200");

        assertThat(List.of(body.requests, body.closes)).containsExactly(0, 1);
    }
}
