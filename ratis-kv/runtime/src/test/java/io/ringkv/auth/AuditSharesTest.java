package io.ringkv.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No tenant pushes the entries of others out of the audit log. */
final class AuditSharesTest {
    private final Path directory;

    AuditSharesTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private AuditLog log(Executor writer) {
        return new AuditLog(directory, 2 << 20, writer, InstantSource.fixed(Instant.EPOCH), () -> 0);
    }

    private static AuditLog.Event event(String action, String tenant) {
        return new AuditLog.Event("command", "user", "h:1", "", action, "OK", tenant);
    }

    private String text() throws IOException {
        return Files.readString(directory.resolve(AuditLog.NAME));
    }

    @Test
    void aFloodOfLongCommandsGoesToAFileOfItsOwn() throws IOException {
        AuditLog log = log(Runnable::run);
        log.command(event("before", ""));
        for (int call = 0; call < 4_000; call++) {
            log.command(event("ж".repeat(2_000), "noisy"));
        }
        log.command(event("after", "quiet"));

        assertThat(text()).contains("before", "after", "\"dropped\":");
        assertThat(directory.toFile().list())
                .containsExactlyInAnyOrder(AuditLog.NAME, AuditLog.EXCESS_NAME, AuditLog.EXCESS_NAME + ".1");
    }

    @Test
    void aFloodOfRefusalsLeavesOthersTheirRate() throws IOException {
        AuditLog log = log(Runnable::run);
        for (int call = 0; call < 2 * AuditLog.REFUSALS_BURST; call++) {
            log.refusal(event("flood", "noisy"));
        }
        log.refusal(event("of a tenant", "quiet"));
        log.refusal(event("of the cluster", ""));

        assertThat(text()).contains("of a tenant", "of the cluster");
    }

    @Test
    void tenantsLeaveAdminsRoomInTheQueueOfASlowDisk() throws IOException {
        Queue<Runnable> waiting = new ArrayBlockingQueue<>(AuditLog.QUEUED_MAX);
        AuditLog log = log(task -> {
            if (!waiting.offer(task)) {
                throw new RejectedExecutionException();
            }
        });
        for (int call = 0; call < 2 * AuditLog.QUEUED_MAX; call++) {
            log.refusal(event("flood", "tenant" + call % 100));
        }
        log.command(event("of an admin", ""));
        waiting.forEach(Runnable::run);

        assertThat(text()).contains("of an admin");
    }
}
