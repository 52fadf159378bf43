package io.ringkv.etcd.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.netty.channel.embedded.EmbeddedChannel;
import io.ringkv.admission.Admission;
import io.ringkv.admission.CpuPressure;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceChange;
import io.ringkv.rpc.KeyspacePage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WatchHubTest {
    private static final int KEYS = 1_000;

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final Deque<CompletableFuture<KeyspacePage>> reads = new ArrayDeque<>();
    private final WatchHub hub = new WatchHub(
            read -> {
                reads.add(new CompletableFuture<>());
                return reads.getLast();
            },
            revision -> CompletableFuture.allOf(),
            new AdmissionQueue(
                    new Admission(true, Duration.ofHours(1), () -> 0, CpuPressure.NONE),
                    "a",
                    new RatePermits(read -> new CompletableFuture<>(), () -> 0, channel.eventLoop()),
                    channel.eventLoop()),
            channel.eventLoop());
    private final List<String> log = new ArrayList<>();

    /** Logs how many changes it gets, and lets another task of the loop log its turn. */
    private void watch(String start, String end) {
        KeySpan span = KeyspaceMessages.span(ByteString.copyFromUtf8(start), ByteString.copyFromUtf8(end));
        hub.add(new Subscriber(span, false, 1) {
            @Override
            protected boolean isReady() {
                return true;
            }

            @Override
            protected boolean accept(List<KeyspaceChange> changes, long through) {
                if (log.isEmpty()) {
                    channel.eventLoop().execute(() -> log.add("neighbour"));
                }
                return log.add(changes.size() + " changes");
            }

            @Override
            protected void failed(Throwable failure) {
                throw new AssertionError(failure);
            }
        });
    }

    private void answer(long revision, int keys) {
        KeyspacePage.Builder page =
                KeyspacePage.newBuilder().setRevision(revision).setThrough(revision);
        IntStream.range(0, keys)
                .forEach(key -> page.addChangesBuilder()
                        .getEntryBuilder()
                        .setKey(ByteString.copyFromUtf8("p/" + key))
                        .setModRevision(revision));
        reads.remove().complete(page.build());
        for (int round = 0; round < 10_000 && reads.isEmpty(); round++) {
            channel.runPendingTasks();
        }
    }

    @ParameterizedTest
    @CsvSource({"p/, p0, 1001", "p/x, p/y, 2"})
    void aLargeRevisionUnderManyWatchesLetsOtherTasksRun(String start, String end, int matching) {
        watch("p/0", "");
        answer(1, 0);
        IntStream.range(0, 1_000).forEach(each -> watch(start, end));
        if (matching == 2) {
            watch("p/9", "p/a");
        }

        answer(2, KEYS);

        assertThat(log).hasSize(matching + 1).startsWith("1 changes");
        assertThat(log.indexOf("neighbour")).isBetween(1, Math.min(20, matching - 1));
        assertThat(hub.position()).isEqualTo(2);
    }
}
