package io.ringkv.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.WatchCursor;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.gateway.api.HttpApi;
import io.ringkv.gateway.kv.TestLogins;
import io.ringkv.gateway.net.Protocol;
import io.ringkv.gateway.net.TestConnection;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HttpProtocolTest {
    private final Routes routes = new Routes();
    private final TestConnection connection = new TestConnection(protocol());

    HttpProtocolTest() {
        HttpApi.addTo(routes, 0);
        routes.getPublic("/", request -> Response.text(200, "page"));
        routes.add(
                "PUT",
                "/echo/{text}",
                request -> CompletableFuture.completedFuture(Response.text(
                        200,
                        request.decodedVariable().toUtf8() + "="
                                + request.body().toUtf8())));
    }

    private Protocol protocol() {
        return new HttpProtocol(
                routes,
                new OriginCheck(List.of("kv.example.com", "*.svc.local")),
                TestLogins.failing("The request is valid"),
                InstantSource.fixed(Instant.EPOCH));
    }

    @ParameterizedTest
    @CsvSource({"/livez, alive", "/readyz?verbose, ready", "/, TOO_MANY_CONNECTIONS"})
    void aFullPortAnswersOneProbeAndNothingElse(String path, String answer) {
        routes.getPublic("/livez", request -> Response.text(200, "alive"));
        routes.getPublic("/readyz", request -> Response.text(200, "ready"));
        Protocol restricted = protocol();
        assertThat(restricted.restrictToProbe(new RingKvException(ErrorCode.TOO_MANY_CONNECTIONS, "Full")))
                .isTrue();
        TestConnection excess = new TestConnection(restricted);

        assertThat(excess.send("GET " + path + " HTTP/1.1\r\n\r\n")).contains(answer);
        assertThat(excess.isOpen()).isFalse();
    }

    @Test
    void readsChunksAfterContinueAndAnswersPipelinedRequestsInOrder() {
        assertThat(connection.send(
                        "PUT /echo/a+b%2F/c HTTP/1.1\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n"))
                .isEqualTo("HTTP/1.1 100 Continue\r\n\r\n");
        assertThat(connection.send("1\r\nx\r\n2\r\nyz\r\n0\r\n\r\nHEAD / HTTP/1.1\r\n\r\nDELETE / HTTP/1.0\r\n\r\n"))
                .containsSubsequence("a+b//c=xyz", "Content-Length: 4", "405", "Allow: GET, HEAD")
                .doesNotContain("page");
        assertThat(connection.isOpen()).isFalse();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            200 | /          | Host: 127.0.0.1:7403
            200 | /          | Host: [::1]:7403
            200 | /          | Host: localhost:7403;Origin: http://localhost:7403;Sec-Fetch-Site: same-origin
            200 | /          | Host: KV.example.com.
            200 | /          | Host: s1.svc.local
            200 | /          | Host: localhost;Sec-Fetch-Site: cross-site;Sec-Fetch-Dest: document
            403 | /v1/kv/a   | Host: localhost;Sec-Fetch-Site: cross-site;Sec-Fetch-Dest: document
            403 | /          | Host: localhost;Sec-Fetch-Site: same-site;Sec-Fetch-Dest: iframe
            403 | /v1/kv/a   | Host: localhost:7403;Origin: http://localhost:8000
            403 | /v1/kv/a   | Host: localhost;Origin: null
            200 | /          | Host: localhost:7403;Origin: http://kv.example.com;X-RingKV-Console: 1
            403 | /          | Host: localhost:7403;Origin: http://other.example;X-RingKV-Console: 1
            403 | /          | Host: localhost:7403;Origin: http://localhost;X-RingKV-Console: 1;Sec-Fetch-Site: same-site
            403 | /v1/kv/a   | Host: other.example:7403;Origin: http://other.example:7403
            403 | /v1/kv/a   | Host: 127.0.0.1.other.example
            403 | /v1/kv/a   | Host: notkv.example.com
            """)
    void refusesPagesOfOtherOrigins(int status, String path, String headers) {
        assertThat(connection.send("GET " + path + " HTTP/1.1\r\n" + headers.replace(";", "\r\n") + "\r\n\r\n"))
                .startsWith("HTTP/1.1 " + status)
                .doesNotContain("Access-Control");
    }

    @Test
    void namesTheLimitThatARequestExceeds() {
        Map<String, String> refusals = Map.of(
                "GET /" + "a".repeat(40_000),
                "(?s)HTTP/1.1 414.*32768 bytes.*",
                "GET / HTTP/1.1\r\nA: " + "a".repeat(1 << 20),
                "(?s)HTTP/1.1 431.*1048576 bytes.*",
                "GET / HTTP/1.1\r\n" + "A: a\r\n".repeat(2_000),
                "(?s)HTTP/1.1 431.*1024 fields.*",
                "PUT /echo/a HTTP/1.1\r\nContent-Length: 99999999999\r\n\r\n",
                "(?s)HTTP/1.1 413.*4194304 bytes.*",
                "PUT /echo/a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n500000\r\n" + "a".repeat(5 << 20),
                "(?s)HTTP/1.1 413.*",
                "PUT /echo/a HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n",
                "(?s)HTTP/1.1 400.*MALFORMED_FRAME.*",
                "*1\r\n$4\r\nPING\r\n",
                "(?s)HTTP/1.1 400.*This is the HTTP port.*");
        refusals.forEach((request, response) -> {
            TestConnection fresh = new TestConnection(protocol());
            assertThat(fresh.send(request)).matches(response);
            assertThat(fresh.isOpen()).isFalse();
        });
    }

    @Test
    void endsSlowAndIdleClients() {
        connection.send("GET / HTTP/1.1\r\n");
        assertThat(connection.after(11)).startsWith("HTTP/1.1 408").contains("within 10 s");

        TestConnection idle = new TestConnection(protocol());
        assertThat(idle.after(61)).isEmpty();
        assertThat(idle.isOpen()).isFalse();
    }

    @Test
    void keepsTheIdleConnectionOfAPoolForTwoHours() {
        connection.send("GET /nothing HTTP/1.1\r\n\r\n");
        connection.after(4_000);
        assertThat(connection.isOpen()).isTrue();
        connection.after(4_000);
        assertThat(connection.isOpen()).isFalse();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            /v1/kv/          | x                        | KEY_EMPTY
            /v1/kv/%zz       | x                        | two hexadecimal digits
            /v1/kv/a?tll=5   | x                        | parameter 'tll' is unknown
            /v1/kv/a?ttl=0   | x                        | TTL_INVALID
            /v1/kv/a?ttl=-1  | x                        | ttl must be a number of seconds
            /v1/kv/a?lease=1 | x                        | 32 hexadecimal digits
            /v1/kv/a?ttl=1&lease=1 | x                  | only one of ttl and lease
            /v1/txn          | {"operations":[]}        | must not be empty
            /v1/txn          | {"operations":[{"op":"check","key":"a"}]} | needs one of
            /v1/txn          | {"operations":[{"op":"get","key":"a"}],"guard":{"lock":"l"}} | token must be
            /v1/txn          | {"operations":[{"op":"get","key":"a"}],"guard":null} | guard must not be null
            /v1/txn          | {"operations":[{"op":"get","key":""}]} | KEY_EMPTY
            /v1/batch        | {"operations":[{"op":"put","key":"a","value":"b","ttl":1}]} | 'ttl' is unknown
            /v1/increment/a  | 1.5                      | delta must be a whole number
            /v1/increment/a  | {"delta":9223372036854775808} | at most 64 bits
            /v1/batch        | {"operations":[          | INPUT_MALFORMED
            /v1/batch        | {"a":1,"a":2}            | Duplicate
            /v1/batch        | {"a":[[[[[[[[1]]]]]]]]}  | more than 8 levels
            /v1/batch        | {"a":"ÿ"}                | not valid UTF-8
            /v1/batch        | {} {}                    | continues after
            /v1/batch        | {"operations":[]}        | BATCH_EMPTY
            /v1/batch        | {"operations":[{"op":"put","key":"a"}]} | value is missing
            /v1/batch        | {"operations":[{"op":"delete","key":"a","ifRevison":1}]} | 'ifRevison' is unknown
            /v1/batch        | {"operations":[{"op":"delete","key":"\\ud800"}]} | surrogate
            /v1/batch        | {"operations":[{"op":"delete","key":"a","ifValue":null}]} | ifValue must not be null
            /v1/batch        | {"operations":[{"op":"delete","key":"a","ifRevision":null}]} | ifRevision must not be null
            /v1/increment/a  | {"delta":null}           | delta must not be null
            """)
    void namesTheMistakeAndKeepsTheConnection(String path, String body, String cause) {
        assertThat(connection.send(post(path, body))).startsWith("HTTP/1.1 400").contains(cause);
        assertThat(connection.isOpen()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"/v1/kv/a", "/v1/scan", "/v1/status", "/v1/watch/a", "/v1/history/a", "/v1/ttl/a", "/v1/leases"})
    void refusesAnUnknownParameterOfARead(String path) {
        assertThat(connection.send("GET " + path + "?x=1 HTTP/1.1\r\n\r\n")).contains("parameter 'x' is unknown");
    }

    private static String post(String path, String body) {
        return "POST " + path + " HTTP/1.1\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
    }

    @Test
    void survivesDamagedEventIds() {
        WatchCursor cursor = WatchCursor.after(new ClusterId(new UUID(1, 2)), Bytes.utf8("a"), 3);

        TestConnection.fuzz(
                this::protocol,
                "GET /v1/watch/a?list HTTP/1.1\r\nLast-Event-ID: " + cursor + "." + "0f".repeat(32) + "\r\n\r\n");
    }

    @Test
    void survivesDamagedRequests() {
        TestConnection.fuzz(
                this::protocol,
                post(
                                "/v1/batch",
                                "{\"operations\":[{\"op\":\"put\",\"key\":\"a\",\"value\":\"AA==\",\"encoding\":\"base64\",\"ifRevision\":1}]}")
                        + "PUT /v1/kv/a%20b HTTP/1.1\r\nIf-Match: \"1\"\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n"
                        + "GET /v1/scan?prefix=a&limit=5&cursor=YQ HTTP/1.1\r\nHost: [::1]:1\r\n\r\n");
    }
}
