package io.ringkv.gateway.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.common.SourceTree;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.LongTimeouts;
import io.ringkv.testing.junit.RingKvTest;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The console's routes, without a browser. */
@RingKvTest(servers = 1, managers = 1, shards = 1)
final class WebConsoleIT {

    @Test
    void aManagerServesEveryFileAndTheServersTraffic(EmbeddedCluster cluster) throws IOException {
        String address = Http.addressOf(cluster, "m1");

        try (Stream<Path> files =
                Files.list(SourceTree.path("ratis-kv/gateway/src/main/resources/io/ringkv/gateway/console"))) {
            for (Path file : files.toList()) {
                String path = file.endsWith("index.html") ? "/" : "/console/" + file.getFileName();
                assertThat(Http.get(address, path).body()).isEqualTo(Files.readString(file));
            }
        }
        assertThat(Http.get(address, "/")
                        .headers()
                        .firstValue("Content-Security-Policy")
                        .orElseThrow())
                .contains("default-src 'none'", "require-trusted-types-for")
                .doesNotContain("unsafe");
        assertThat(Http.get(address, "/console/WebConsole.class").statusCode()).isEqualTo(404);
        awaitBody(address, "/console/cluster", "\"servedBy\":\"m1\"", "\"fsyncs\":[", Http.addressOf(cluster, "s1"));
    }

    @Test
    void aLookupCutsALongTextBetweenCharactersAndShowsOtherBytesInHexadecimal(EmbeddedCluster cluster) {
        String address = Http.addressOf(cluster, "s1");
        cluster.client()
                .put(Bytes.utf8("a/b c"), Bytes.utf8("€".repeat(2_000)), LongTimeouts.WRITE)
                .join();
        cluster.client()
                .put(Bytes.utf8(".."), Bytes.copyOf(new byte[] {-1, 0}), LongTimeouts.WRITE)
                .join();

        awaitBody(address, "/console/key?key=a%2Fb+c", "\"shownBytes\":4095", "\"bytes\":6000", "\"role\":\"LEADER\"");
        awaitBody(address, "/console/key?key=..", "\"content\":\"ff 00\"", "\"isText\":false");
    }

    @Test
    void aLookupRefusesAMissingEmptyOrOversizedKey(EmbeddedCluster cluster) {
        for (String query : new String[] {"", "?key=", "?key=" + "k".repeat(4_097)}) {
            HttpResponse<String> response = Http.get(Http.addressOf(cluster, "s1"), "/console/key" + query);

            assertThat(response.statusCode()).isIn(400, 413);
            assertThat(response.body()).containsIgnoringCase("key");
        }
    }

    private static void awaitBody(String address, String path, String... parts) {
        EmbeddedCluster.await(
                Http.TIMEOUT,
                () -> Stream.of(parts).allMatch(Http.get(address, path).body()::contains),
                () -> Http.get(address, path).body());
    }
}
