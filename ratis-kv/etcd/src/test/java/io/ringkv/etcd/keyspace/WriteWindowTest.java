package io.ringkv.etcd.keyspace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WriteWindowTest {
    private final EmbeddedChannel time = new EmbeddedChannel();
    private final WriteWindow window = new WriteWindow(time.eventLoop(), Duration.ofSeconds(7));
    private final Map<String, CompletableFuture<String>> sent = new LinkedHashMap<>();

    private CompletableFuture<String> send(String name, int bytes) {
        return window.send(bytes, () -> sent.computeIfAbsent(name, first -> new CompletableFuture<>()));
    }

    @Test
    void largeWritesWaitInOrderAndAreNeverSentAfterTheirRefusal() {
        time.freezeTime();
        var writes =
                List.of(send("first", 1 << 20), send("second", 1 << 20), send("third", 1 << 20), send("small", 100));
        assertThat(sent.keySet()).containsExactly("first", "small");

        finishAll();
        time.advanceTimeBy(7, TimeUnit.SECONDS);
        time.runPendingTasks();
        finishAll();

        assertThat(sent.keySet()).containsExactly("first", "small", "second");
        assertThat(writes.get(1)).isCompletedWithValue("second");
        assertThatThrownBy(writes.get(2)::join).hasMessageContaining("OVERLOADED");
    }

    private void finishAll() {
        Map.copyOf(sent).forEach((name, write) -> write.complete(name));
        time.runPendingTasks();
    }
}
