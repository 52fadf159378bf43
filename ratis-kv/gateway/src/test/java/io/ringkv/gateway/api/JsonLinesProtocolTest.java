package io.ringkv.gateway.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.gateway.json.Json;
import io.ringkv.gateway.kv.TestLogins;
import io.ringkv.gateway.net.Protocol;
import io.ringkv.gateway.net.TestConnection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonLinesProtocolTest {
    private static final String PUT = "{\"op\":\"put\",\"key\":\"a\",\"value\":\"b\",\"id\":7}";

    private final TestConnection connection = new TestConnection(protocol());

    private static Protocol protocol() {
        return new JsonLinesProtocol(TestLogins.failing("The request is valid"));
    }

    @Test
    void answersEachLineAndGoesOnAfterAMistake() {
        String replies = connection.send("{oops\r\n\n{\"op\":\"watch\",\"id\":\"x\"}\n" + PUT) + connection.endInput();

        assertThat(replies.lines())
                .satisfiesExactly(
                        line -> assertThat(line).contains("INPUT_MALFORMED", "at character 2"),
                        line -> assertThat(line).contains("op must be get", "\"id\":\"x\""),
                        line -> assertThat(line).contains("The request is valid", "\"id\":7"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"POST / HTTP/1.1\r\nHost: localhost\r\n\r\n", "\026\003\001hello\n"})
    void runsNothingThatABrowserSends(String beginning) {
        assertThat(connection.send(beginning + PUT + "\n").lines())
                .singleElement()
                .asString()
                .contains("This is the JSON lines port");
        assertThat(connection.isOpen()).isFalse();
    }

    @Test
    void boundsLinesAndValues() {
        assertThat(connection.send("{\"a\":[" + "0,".repeat(125_000) + "0]}\n")).contains("more than 125000 values");
        assertThat(connection.send("x".repeat(Json.REQUEST_BYTES_MAX + 1))).contains("longer than 4194304 bytes");
        assertThat(connection.isOpen()).isFalse();
    }

    @Test
    void survivesDamagedTransactions() {
        TestConnection.fuzz(JsonLinesProtocolTest::protocol, """
                {"op":"txn","guard":{"lock":"l","token":1},"operations":[{"op":"put","key":"a","value":"","ttl":"1m30s"}]}
                {"op":"history","key":"a","limit":10,"before":7}
                {"op":"renew","lease":"0123456789abcdef0123456789abcdef"}
                """);
    }

    @Test
    void survivesDamagedRequests() {
        TestConnection.fuzz(
                JsonLinesProtocolTest::protocol,
                PUT + "\n{\"op\":\"scan\",\"prefix\":\"\\u00e9\",\"limit\":10,\"keysOnly\":true,\"cursor\":null}\n"
                        + "{\"op\":\"batch\",\"operations\":[{\"op\":\"increment\",\"key\":\"n\",\"delta\":-1e3}]}\n");
    }
}
