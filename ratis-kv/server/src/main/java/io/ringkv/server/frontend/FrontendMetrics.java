package io.ringkv.server.frontend;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.rpc.OperationType;
import io.ringkv.server.frontend.codec.OperationBody;
import java.util.Locale;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** The frontend's metrics. Request timers are registered on first use. Thread-safe. */
public final class FrontendMetrics {
    private record Kind(OperationType type, ErrorFamily outcome) {}

    private final MeterRegistry registry;
    private final ConcurrentMap<Kind, Timer> requests = new ConcurrentHashMap<>();
    private final Counter malformedFrames;
    private final Counter refusedStreams;
    private final Counter stuckStreams;
    private final Counter framesIn;
    private final Counter framesOut;
    private final AtomicInteger streams;

    public FrontendMetrics(MeterRegistry registry) {
        this.registry = registry;
        malformedFrames = Counter.builder("ringkv_frontend_malformed_frames_total")
                .description("Malformed frames; each one closed its stream")
                .register(registry);
        refusedStreams = Counter.builder("ringkv_frontend_refused_streams_total")
                .description("Streams refused at their first frame")
                .register(registry);
        stuckStreams = Counter.builder("ringkv_frontend_stuck_streams_total")
                .description("Streams and calls that were reset because the client did not read its replies")
                .register(registry);
        framesIn = Counter.builder("ringkv_frontend_received_frames_total")
                .description("Frames received on batch streams")
                .register(registry);
        framesOut = Counter.builder("ringkv_frontend_sent_frames_total")
                .description("Frames sent on batch streams")
                .register(registry);
        streams = registry.gauge("ringkv_frontend_streams", new AtomicInteger());
    }

    /** Shows how much memory unanswered requests take, and results that wait for their clients. */
    void watch(ByteBudget requestBytes, ByteBudget resultBytes) {
        Gauge.builder("ringkv_frontend_result_bytes", resultBytes, ByteBudget::used)
                .description("Memory used by results that clients have not read yet")
                .register(registry);
        Gauge.builder("ringkv_frontend_request_bytes", requestBytes, ByteBudget::used)
                .description("Memory used by unanswered requests")
                .register(registry);
    }

    void answered(OperationType type, ErrorFamily outcome, long nanos) {
        Kind kind = new Kind(type, outcome);
        // Try a plain get first: computeIfAbsent may lock, and this runs for every request.
        Timer known = requests.get(kind);
        Timer timer = known == null ? requests.computeIfAbsent(kind, this::timer) : known;
        timer.record(nanos, TimeUnit.NANOSECONDS);
    }

    private Timer timer(Kind kind) {
        return Timer.builder("ringkv_request_duration_seconds")
                .description("Time from the arrival of a request to its answer")
                .tag("op", OperationBody.nameOf(kind.type()).toLowerCase(Locale.ROOT))
                .tag("outcome", kind.outcome().name().toLowerCase(Locale.ROOT))
                .register(registry);
    }

    void malformedFrame() {
        malformedFrames.increment();
    }

    void streamRefused() {
        refusedStreams.increment();
    }

    void streamStuck() {
        stuckStreams.increment();
    }

    void frameReceived() {
        framesIn.increment();
    }

    void frameSent() {
        framesOut.increment();
    }

    void streamsOpen(int count) {
        streams.set(count);
    }
}
