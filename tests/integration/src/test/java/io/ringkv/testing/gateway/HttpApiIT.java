package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import com.google.protobuf.Int32Value;
import com.google.protobuf.StringValue;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.ringkv.common.limit.Limits;
import io.ringkv.gateway.api.HttpApi;
import io.ringkv.gateway.http.Routes;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.gateway.DocumentedHttp.Answer;
import io.ringkv.testing.junit.RingKvTest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@RingKvTest(servers = 3, managers = 1, shards = 3)
final class HttpApiIT {
    private static final String ONCE = "Idempotency-Key";

    private final EmbeddedCluster cluster;
    private final DocumentedHttp s1;
    private final DocumentedHttp m1;

    HttpApiIT(EmbeddedCluster cluster) {
        this.cluster = cluster;
        this.s1 = server("s1");
        this.m1 = new DocumentedHttp(cluster.manager("m1").gateway());
    }

    private DocumentedHttp server(String name) {
        return new DocumentedHttp(cluster.server(name).gateway());
    }

    @Test
    void theOpenApiDocumentListsTheRoutesOfTheApi() {
        Routes api = new Routes();
        HttpApi.addTo(api, 0);

        assertThat(s1.operations())
                .containsAll(api.list())
                .isSubsetOf(cluster.server("s1").gateway().routes().list());
    }

    @Test
    void anyProcessTakesAnyKeyAndAnyBytes() {
        String value = "<script>\0\u00ff".repeat(100_000);
        Answer put = s1.send("POST", "/v1/kv/a/b%00%FF+", value, "Content-Type", "application/x-www-form-urlencoded");
        Answer got = m1.get("/v1/kv/a%2Fb%00%ff%2B");

        assertThat(got.body()).isEqualTo(value.getBytes(StandardCharsets.ISO_8859_1));
        assertThat(got.header("ETag")).isEqualTo(put.header("ETag"));
        assertThat(List.of(got.header("Content-Disposition"), got.header("X-Content-Type-Options")))
                .containsExactly("attachment", "nosniff");
        assertThat(s1.get("/v1/scan?prefix=a/&keysOnly").text())
                .contains("\"key\":\"YS9iAP8r\",\"keyEncoding\":\"base64\"");
        assertThat(s1.send("DELETE", "/v1/kv/a/b%00%FF+", "").text()).contains("\"existed\":true");
        assertThat(m1.get("/v1/kv/a/b%00%FF+").text()).contains("KEY_NOT_FOUND");
        assertThat(s1.send("PUT", "/v1/kv/big", "x".repeat(Limits.MAX_VALUE_BYTES + 1))
                        .status())
                .isEqualTo(413);
    }

    @Test
    void conditionsUseTheRevision() {
        String key = "/v1/kv/conditional";
        assertThat(s1.send("PUT", key, "0", "If-Match", "*").status()).isEqualTo(412);
        String first = s1.send("PUT", key, "1", "If-None-Match", "*").header("ETag");
        assertThat(s1.send("PUT", key, "0", "If-None-Match", "*").text()).contains("KEY_EXISTS");
        assertThat(s1.get(key, "If-None-Match", "W/" + first).status()).isEqualTo(304);
        String second = s1.send("PUT", key, "2", "If-Match", first).header("ETag");

        assertThat(s1.send("DELETE", key, "", "If-Match", first).status()).isEqualTo(412);
        assertThat(s1.send("PUT", key, "0", "If-None-Match", second).status()).isEqualTo(412);
        assertThat(s1.get(key, "If-Match", first).status()).isEqualTo(412);
        assertThat(s1.get(key).text()).isEqualTo("2");
        assertThat(s1.send("DELETE", key, "", "If-Match", first + ", " + second).status())
                .isEqualTo(200);
    }

    @Test
    void aBatchIsAtomic() {
        String batch = """
                {"operations": [{"op": "increment", "key": "{u}n", "delta": "9007199254740993"},
                                {"op": "put", "key": "{u}lock", "value": "me", "ifAbsent": true}]}""";

        assertThat(s1.send("POST", "/v1/batch", batch).status()).isEqualTo(200);
        Answer again = s1.send("POST", "/v1/batch", batch);
        assertThat(again.status()).isEqualTo(409);
        assertThat(again.text()).contains("KEY_EXISTS", "\"failedIndex\":\"1\"");
        assertThat(m1.send("POST", "/v1/increment/%7Bu%7Dn", "2").text()).contains("\"value\":\"9007199254740995\"");
    }

    @Test
    void aScanContinuesAtAnotherProcess() {
        List<String> keys = IntStream.range(10, 20).mapToObj(i -> "page/" + i).toList();
        keys.forEach(key -> s1.send("PUT", "/v1/kv/" + key, "v"));

        JsonObject first = s1.get("/v1/scan?prefix=page/&limit=5").json();
        JsonObject second = m1.get("/v1/scan?prefix=page/&limit=5&cursor="
                        + first.get("cursor").getAsString())
                .json();

        assertThat(Stream.of(first, second).flatMap(page -> page.getAsJsonArray("entries").asList().stream()))
                .map(entry -> entry.getAsJsonObject().get("key").getAsString())
                .isEqualTo(keys);
        assertThat(second.get("more").getAsBoolean()).isFalse();
    }

    @Test
    void aRetryAppliesOnceAtAnotherAndAtARestartedServer() {
        String first =
                s1.send("POST", "/v1/increment/once?delta=5", "", ONCE, "k1").text();
        assertThat(server("s2")
                        .send("POST", "/v1/increment/once", "5", ONCE, "\"k1\"")
                        .text())
                .isEqualTo(first);

        cluster.stop("s2");
        cluster.restart("s2");
        cluster.awaitReady(Duration.ofMinutes(1));

        assertThat(server("s2")
                        .send("POST", "/v1/increment/once?delta=5", "", ONCE, "k1")
                        .text())
                .isEqualTo(first);
        for (String other : List.of("once?delta=6", "o1?delta=5", "o2?delta=5", "o3?delta=5", "o4?delta=5")) {
            assertThat(m1.send("POST", "/v1/increment/" + other, "", ONCE, "k1").status())
                    .isEqualTo(422);
        }
        assertThat(s1.get("/v1/kv/once").text()).isEqualTo("5");
        long keys = s1.get("/v1/scan?keysOnly&limit=1000")
                .json()
                .getAsJsonArray("entries")
                .size();
        await(() -> cluster.server("s2").replicas().replicas().stream()
                        .mapToLong(replica -> replica.stats().keys())
                        .sum()
                == keys);
    }

    @Test
    void reportsStatusAndHealth() {
        assertThat(s1.get("/v1/status").text()).contains("\"label\":\"s3\"", "\"total\":3");
        assertThat(s1.get("/livez").text()).isEqualTo("ok\n");
        assertThat(s1.get("/readyz?verbose").text()).contains("[+]replicas ok");
        assertThat(m1.get("/readyz").status()).isEqualTo(200);
    }

    @Test
    @Tag("system")
    void anIsolatedServerIsLiveButNotReady() {
        try (EventLoops loops = EventLoops.start(1, "test-client")) {
            ManagedChannel channel = Channels.open(
                    HostPort.parse(cluster.server("s3").addresses().client()), loops, loops.group());
            await(() -> check(channel, "") == 1);
            assertThatThrownBy(() -> check(channel, "other")).hasMessageContaining("NOT_FOUND");
            Iterator<Int32Value> watch = ClientCalls.blockingServerStreamingCall(
                    channel,
                    health("Watch", MethodDescriptor.MethodType.SERVER_STREAMING),
                    CallOptions.DEFAULT,
                    StringValue.of(""));

            cluster.partition("s3");
            DocumentedHttp s3 = server("s3");
            await(() -> s3.exchange("GET", "/readyz", new byte[0]).text().contains("[-]leader failed"));
            await(() -> watch.next().getValue() == 2);
            assertThat(check(channel, "liveness")).isEqualTo(1);
            channel.shutdownNow();
        }
    }

    private static int check(ManagedChannel channel, String service) {
        return ClientCalls.blockingUnaryCall(
                        channel,
                        health("Check", MethodDescriptor.MethodType.UNARY),
                        CallOptions.DEFAULT,
                        StringValue.of(service))
                .getValue();
    }

    private static MethodDescriptor<StringValue, Int32Value> health(String name, MethodDescriptor.MethodType type) {
        return MethodDescriptor.newBuilder(
                        ProtoUtils.marshaller(StringValue.getDefaultInstance()),
                        ProtoUtils.marshaller(Int32Value.getDefaultInstance()))
                .setFullMethodName("grpc.health.v1.Health/" + name)
                .setType(type)
                .build();
    }

    private static void await(BooleanSupplier condition) {
        EmbeddedCluster.await(Duration.ofMinutes(1), condition, () -> "the condition in the stack trace");
    }

    @Test
    void keyspacesAreManagedIdempotentlyAndBadSettingsChangeNothing() {
        String path = "/v1/keyspaces/shop";
        for (String bad : List.of(
                "{'quota':1}",
                "{'maxTxnOps':1}",
                "{'rootPassword':''}",
                "{'rootPassword':null}",
                "{'rootPasswordHash':'x'}",
                "[]")) {
            assertThat(s1.send("PUT", path, bad.replace('\'', '"')).status())
                    .as(bad)
                    .isEqualTo(400);
        }
        assertThat(s1.send("PUT", "/v1/keyspaces/a/b", "").status()).isEqualTo(400);
        assertThat(s1.send("PATCH", path, "{}").status()).isEqualTo(404);
        assertThat(s1.send("PUT", path, "{\"quotaBytes\":5000,\"rootPassword\":\"secret\"}")
                        .status())
                .isEqualTo(201);
        assertThat(s1.send("PUT", path, "{\"rootPassword\":\"secret\"}").status())
                .isEqualTo(200);
        assertThat(s1.send("PATCH", path, "{\"maxRate\":7}").text()).contains("\"quotaBytes\":5000", "\"maxRate\":7");
        assertThat(s1.get("/v1/keyspaces").text()).contains("\"name\":\"shop\"");
        assertThat(s1.get("/v1/keyspaces?cursor=shop").text()).doesNotContain("shop");
        assertThat(s1.send("DELETE", path, "").text()).contains("\"existed\":true");
        assertThat(s1.send("DELETE", path, "").text()).contains("\"existed\":false");
        assertThat(s1.get(path).status()).isEqualTo(404);
    }
}
