package io.ringkv.gateway.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.api.HttpApi;
import io.ringkv.gateway.api.JsonLinesProtocol;
import io.ringkv.gateway.http.HttpProtocol;
import io.ringkv.gateway.http.OriginCheck;
import io.ringkv.gateway.http.Routes;
import io.ringkv.gateway.json.Json;
import io.ringkv.gateway.kv.Login;
import io.ringkv.gateway.kv.TestLogins;
import io.ringkv.memory.PortMemory;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class ParsedRequestsTest {
    private static final String OPERATIONS =
            "\"operations\":[" + String.join(",", Collections.nCopies(1_000, "{\"op\":\"get\",\"key\":\"a\"}")) + "]";

    private final PortMemory memory = new PortMemory(64 << 20);
    private long chargedBytes;
    private final Login login = TestLogins.of(() -> {
        chargedBytes = memory.usedBytes();
        throw new RingKvException(ErrorCode.STARTING, "The request is valid");
    });

    private void assertChargesMoreThanTheText(Protocol protocol, String request) {
        assertThat(new TestConnection(protocol, memory, 4).send(request)).contains("The request is valid");
        assertThat(chargedBytes).isGreaterThan(10L * request.length());
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void jsonLinesChargesTheObjectsOfATransaction() {
        assertChargesMoreThanTheText(new JsonLinesProtocol(login), "{\"op\":\"txn\"," + OPERATIONS + "}\n");
    }

    @Test
    void httpChargesTheObjectsOfATransaction() {
        Routes routes = new Routes();
        HttpApi.addTo(routes, 0);
        String body = "{" + OPERATIONS + "}";
        assertChargesMoreThanTheText(
                new HttpProtocol(routes, new OriginCheck(List.of()), login, InstantSource.fixed(Instant.EPOCH)),
                "POST /v1/txn HTTP/1.1\r\nContent-Length: " + body.length() + "\r\n\r\n" + body);
    }

    @Test
    void theContentOfAStringCostsNoObjects() {
        assertThat(Json.parsedBytes(Bytes.utf8("{\"value\":\"" + "\\\",".repeat(10_000) + "\"}")))
                .isZero();
    }
}
