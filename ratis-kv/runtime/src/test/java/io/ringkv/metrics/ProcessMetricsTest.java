package io.ringkv.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ProcessMetricsTest {
    private final ProcessMetrics metrics = new ProcessMetrics();

    @AfterEach
    void close() {
        metrics.close();
    }

    @Test
    void aDurationCountsInTheFirstBucketWhoseBoundIsNotBelowIt() {
        LatencyHistogram durations = new LatencyHistogram();
        for (long nanos : new long[] {-5, 100_000, 100_001, 60_000_000_000L}) {
            durations.record(nanos);
        }
        metrics.addSource(samples -> samples.histogram("wait_seconds", "Waits", durations, "op", "get"));

        assertThat(scrape().join().lines())
                .contains(
                        "# TYPE wait_seconds histogram",
                        "wait_seconds_bucket{op=\"get\",le=\"1.0E-4\"} 2",
                        "wait_seconds_bucket{op=\"get\",le=\"2.5E-4\"} 3",
                        "wait_seconds_bucket{op=\"get\",le=\"10.0\"} 3",
                        "wait_seconds_bucket{op=\"get\",le=\"+Inf\"} 4",
                        "wait_seconds_count{op=\"get\"} 4",
                        "wait_seconds_sum{op=\"get\"} 60.0002");
    }

    @Test
    void aScrapeHasTheRegistryTheSourcesAndTheJvm() {
        metrics.registry().counter("frames_total").increment();
        metrics.addSource(samples -> {
            samples.counter("votes_total", "Votes", 2);
            samples.process("server", "s1", 0, 0, 0);
        });

        assertThat(scrape().join())
                .contains("\nframes_total 1.0", "\nvotes_total 2.0", "\njvm_memory_used_bytes{")
                .contains("\nringkv_build_info{name=\"s1\",role=\"server\",version=")
                .as("a disk of unknown size must not look full")
                .doesNotContain("ringkv_disk_");
    }

    @Test
    void callersShareAScrapeThatIsBlocked() {
        CompletableFuture<Void> disk = new CompletableFuture<>();
        AtomicInteger reads = new AtomicInteger();
        metrics.addSource(samples -> {
            disk.join();
            samples.gauge("reads", "Reads", reads.incrementAndGet());
        });

        CompletableFuture<String> first = scrape();
        CompletableFuture<String> second = scrape();
        disk.complete(null);

        assertThat(first.join()).contains("\nreads 1.0").isEqualTo(second.join());
        assertThat(scrape().join()).contains("\nreads 2.0");
    }

    @Test
    void refusesScrapesWhenClosed() {
        metrics.close();

        assertThat(scrape()).isCompletedExceptionally();
    }

    private CompletableFuture<String> scrape() {
        return metrics.scrape().toCompletableFuture();
    }
}
