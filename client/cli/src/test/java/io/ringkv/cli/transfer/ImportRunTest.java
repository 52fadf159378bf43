package io.ringkv.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.cli.MemoryClient;
import io.ringkv.cli.transfer.format.ImportInput;
import io.ringkv.cli.transfer.format.ImportOptions;
import io.ringkv.cli.transfer.format.ImportReader;
import io.ringkv.cli.transfer.format.InputMessages;
import io.ringkv.client.PutResult;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An import with a clock so fast that its progress is saved after every record. */
final class ImportRunTest {
    private static final long CLIENT_TAKES_BYTES = 64 << 20;

    private final MemoryClient client = new MemoryClient();
    private final AtomicLong nanos = new AtomicLong();
    private final List<String> warnings = new ArrayList<>();

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    /** If the file counted records that were only skipped, the next import would skip records it must write. */
    @Test
    void aRefusedResumeLeavesTheProgressAsItWas() throws Exception {
        Path progress = directory.resolve("progress");
        client.writesLeft = 40;
        assertThat(run(input(100), progress).records()).isEqualTo(40);
        String before = Files.readString(progress);

        String changed = input(100).replace("key7\t", "other\t");
        assertThatThrownBy(() -> run(changed, progress)).hasMessageContaining("belongs to a different input");
        assertThatThrownBy(() -> run(input(30), progress)).hasMessageContaining("belongs to a different input");
        assertThatThrownBy(() -> run(input(30) + "no tab", progress)).hasMessageContaining("Line 31");

        assertThat(Files.readString(progress)).isEqualTo(before);
        client.writesLeft = 60;
        assertThat(run(input(100), progress).failure()).isNull();
        assertThat(client.data).hasSize(100);
    }

    @Test
    void anUnwritableProgressFileCausesOneWarning() throws Exception {
        ImportRun.Summary summary = run(input(20), directory.resolve("none").resolve("progress"));

        assertThat(summary.failure()).isNull();
        assertThat(warnings).singleElement().asString().contains("cannot be written");
    }

    /** Valid records must not fail because many large ones are in flight. */
    @Test
    void largeValuesNeverFillTheClient() throws Exception {
        Thread importer = Thread.currentThread();
        Queue<Runnable> held = new ConcurrentLinkedQueue<>();
        AtomicLong bytes = new AtomicLong();
        client.puts = (key, value, atOnce) -> {
            if (bytes.addAndGet(value.size()) > CLIENT_TAKES_BYTES) {
                throw new RingKvException(ErrorCode.CLIENT_QUEUE_FULL, "Too much");
            }
            CompletableFuture<PutResult> answer = new CompletableFuture<>();
            held.add(() -> {
                bytes.addAndGet(-value.size());
                answer.complete(atOnce.get().join());
            });
            return answer;
        };
        AtomicBoolean done = new AtomicBoolean();
        Thread answering = new Thread(() -> answerWheneverItWaits(importer, held, done));
        answering.start();
        StringBuilder input = new StringBuilder();
        for (int i = 0; i < 80; i++) {
            input.append(i).append('\t').append("x".repeat(1_000_000)).append('\n');
        }

        ImportRun.Summary summary = run(input.toString(), null);
        done.set(true);
        answering.join();

        assertThat(summary.failure()).isNull();
        assertThat(summary.records()).isEqualTo(80);
    }

    /** While one put is pending, all later acknowledged records stay in memory, so reading must pause. */
    @Test
    void readsOnlySoFarBeyondAPutThatWaits() throws Exception {
        Thread importer = Thread.currentThread();
        CompletableFuture<PutResult> first = new CompletableFuture<>();
        AtomicBoolean held = new AtomicBoolean();
        client.puts = (key, value, atOnce) -> held.compareAndSet(false, true) ? first : atOnce.get();
        AtomicLong readMeanwhile = new AtomicLong();
        Thread answering = new Thread(() -> {
            while (importer.getState() != Thread.State.WAITING) {
                LockSupport.parkNanos(100_000);
            }
            readMeanwhile.set(client.data.size());
            first.complete(new PutResult(new ShardId(1), 1, 1));
        });
        answering.start();
        int records = 2 * (int) (ImportRun.MOST_BYTES_BEYOND / 200);

        ImportRun.Summary summary = run(input(records), null);
        answering.join();

        assertThat(readMeanwhile).hasValueBetween(1000L, records / 2L);
        assertThat(summary.failure()).isNull();
        assertThat(summary.records()).isEqualTo(records);
    }

    private static void answerWheneverItWaits(Thread importer, Queue<Runnable> held, AtomicBoolean done) {
        while (!done.get()) {
            if (importer.getState() == Thread.State.WAITING) {
                for (Runnable answer = held.poll(); answer != null; answer = held.poll()) {
                    answer.run();
                }
            }
            LockSupport.parkNanos(100_000);
        }
    }

    private ImportRun.Summary run(String input, @Nullable Path progress) throws IOException, InterruptedException {
        ProgressFile file = new ProgressFile(progress, () -> client.cluster, warnings::add, this::tick);
        try (ImportInput in = ImportInput.of(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)))) {
            ImportReader reader = ImportReader.of(in, "-", new ImportOptions(), new InputMessages(warnings::add));
            return new ImportRun(client, WriteOptions.defaults(), 256, file, records -> {}).run(reader);
        }
    }

    private long tick() {
        return nanos.addAndGet(1_000_000_000L);
    }

    private static String input(int records) {
        StringBuilder lines = new StringBuilder();
        for (int i = 0; i < records; i++) {
            lines.append("key").append(i).append("\tvalue\n");
        }
        return lines.toString();
    }
}
