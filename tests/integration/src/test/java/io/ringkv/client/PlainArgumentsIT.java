package io.ringkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.fake.FakeCluster;
import io.ringkv.common.error.RingKvException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The client as a short program uses it: with strings, arrays, for-each loops and try-with-resources. */
final class PlainArgumentsIT {

    private final FakeCluster cluster = FakeCluster.start(1, 1);
    private final BlockingRingKvClient client = BlockingRingKvClient.connect(cluster.endpoints());

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void stringsArraysAndBytesNameTheSameKey() {
        byte[] key = {(byte) 0xc3, (byte) 0xa4};
        client.put("ä", "😀");

        assertThat(client.get(key).value()).contains(Bytes.utf8("😀"));
        assertThat(client.compareAndSet(key, Expectation.value("😀"), new byte[] {'4'})
                        .applied())
                .isTrue();
        assertThat(client.async().increment("ä", 1).join().value()).isEqualTo(5);
        MultiGetResult several = client.multiGet("ä", "missing");
        assertThat(several.value(key)).contains(Bytes.utf8("5"));
        assertThat(several.value("missing")).isEmpty();
        assertThat(client.delete(Bytes.utf8("ä")).existed()).isTrue();
    }

    @Test
    void aScanIsIterableOnce() {
        List.of("a", "b/1", "b/2", "b/3", "c").forEach(key -> client.put(key, key));
        List<String> keys = new ArrayList<>();

        try (Scan scan = client.scan(ScanRequest.prefix("b/").withPageEntries(2))) {
            for (KeyValue entry : scan) {
                keys.add(entry.key().toUtf8());
            }
            assertThatThrownBy(scan::iterator).hasMessageContaining("only once");
        }

        assertThat(keys).containsExactly("b/1", "b/2", "b/3");
    }

    @Test
    void closingTheBlockingViewClosesTheClient() {
        RingKvClient other = RingKvClient.connect(cluster.endpoints());
        try (BlockingRingKvClient view = other.blocking()) {
            view.put("key", "value");
        }

        assertThatThrownBy(() -> other.get("key"))
                .isInstanceOf(RingKvException.class)
                .hasMessageStartingWith("CLIENT_CLOSED");
    }
}
