package io.ringkv.gateway.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.embedded.EmbeddedChannel;
import io.ringkv.client.Bytes;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WriteWindowTest {
    private final EmbeddedChannel time = new EmbeddedChannel();
    private final WriteWindow window = new WriteWindow(time.eventLoop());
    private final Map<String, CompletableFuture<String>> sent = new LinkedHashMap<>();

    private CompletableFuture<String> send(String name, int bytes) {
        return window.send(
                bytes, Duration.ofSeconds(7), () -> sent.computeIfAbsent(name, first -> new CompletableFuture<>()));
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

    @Test
    void onlyLargeWritesOfAStoreWaitAndOneThatThrowsEndsItsTurn() {
        time.freezeTime();
        Login login = TestLogins.of(
                () -> {
                    throw new IllegalStateException("reached the client");
                },
                window);
        login.attach(time);
        Store store = new Store(login);
        Bytes key = Bytes.utf8("k");
        Write large = Write.put(key, Bytes.wrap(new byte[900_000]));
        assertThat(send("first", 1 << 20)).isNotDone();

        var waiting = List.of(store.write(large), store.batch(List.of(large), null));
        time.runPendingTasks();
        assertThat(waiting).noneMatch(CompletableFuture::isDone);
        assertThatThrownBy(() ->
                        store.write(Write.put(key, Bytes.wrap(new byte[4_000]))).getNow(null))
                .hasMessage("reached the client");

        finishAll();
        waiting.forEach(
                write -> assertThatThrownBy(() -> write.getNow(null)).hasRootCauseMessage("reached the client"));
    }

    private void finishAll() {
        Map.copyOf(sent).forEach((name, write) -> write.complete(name));
        time.runPendingTasks();
    }
}
