package io.ringkv.server.frontend;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.wire.Opcode;
import io.ringkv.memory.FairPool;
import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.metrics.PauseTime;
import io.ringkv.metrics.Samples;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Traffic;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The frontend's metrics. Thread-safe. */
public final class FrontendMetrics {
    private static final List<OperationType> TYPES = List.of(OperationType.values());
    private static final List<ErrorFamily> OUTCOMES = List.of(ErrorFamily.values());

    private static final List<OperationType> READS = onKeys(true);
    private static final List<OperationType> WRITES = onKeys(false);
    private static final List<ErrorFamily> EXECUTED =
            List.of(ErrorFamily.OK, ErrorFamily.NOT_FOUND, ErrorFamily.CONDITION_FAILED);
    private static final List<ErrorFamily> FAILED = List.of(
            ErrorFamily.OVERLOADED,
            ErrorFamily.READ_ONLY,
            ErrorFamily.UNAVAILABLE,
            ErrorFamily.OUTCOME_UNKNOWN,
            ErrorFamily.INTERNAL);

    private final MeterRegistry registry;
    private final RequestStages stages;

    /** A histogram for each type and outcome, created on first use because most pairs never occur. */
    private final AtomicReferenceArray<@Nullable LatencyHistogram> requests =
            new AtomicReferenceArray<>(TYPES.size() * OUTCOMES.size());

    private final Counter malformedFrames;
    private final Counter refusedStreams;
    private final Counter stuckStreams;
    private final Counter framesIn;
    private final Counter framesOut;
    private final AtomicInteger streams = new AtomicInteger();

    /** @param slowRequest a request that takes at least this long is logged */
    public FrontendMetrics(MeterRegistry registry, Duration slowRequest) {
        this.registry = registry;
        this.stages = new RequestStages(slowRequest, PauseTime.ofThisJvm());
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
        Gauge.builder("ringkv_frontend_streams", streams, AtomicInteger::get)
                .description("Open batch streams")
                .register(registry);
    }

    /** Shows how much memory unanswered requests take, and results that wait for their clients. */
    public void watch(FairPool requestBytes, FairPool resultBytes) {
        Gauge.builder("ringkv_frontend_result_bytes", resultBytes, FairPool::used)
                .description("Memory used by results that clients have not read yet")
                .register(registry);
        Gauge.builder("ringkv_frontend_request_bytes", requestBytes, FairPool::used)
                .description("Memory used by unanswered requests")
                .register(registry);
    }

    /** Runs for every request, so it must not allocate or lock. */
    void answered(OperationType type, ErrorFamily outcome, long nanos) {
        int index = indexOf(type, outcome);
        LatencyHistogram durations = requests.get(index);
        while (durations == null) {
            requests.compareAndSet(index, null, new LatencyHistogram());
            durations = requests.get(index);
        }
        durations.record(nanos);
    }

    @SuppressWarnings({"EnumOrdinal", "ProtocolBufferOrdinal"}) // The index is never stored or sent.
    private static int indexOf(OperationType type, ErrorFamily outcome) {
        return type.ordinal() * OUTCOMES.size() + outcome.ordinal();
    }

    RequestStages stages() {
        return stages;
    }

    /** Adds the durations of requests to a scrape. */
    public void sample(Samples samples) {
        stages.sample(samples);
        for (OperationType type : TYPES) {
            for (ErrorFamily outcome : OUTCOMES) {
                LatencyHistogram durations = requests.get(indexOf(type, outcome));
                if (durations != null) {
                    samples.histogram(
                            "ringkv_request_duration_seconds",
                            "Time from the arrival of a request to its answer",
                            durations,
                            "op",
                            RequestStages.labelOf(type),
                            "outcome",
                            outcome.name().toLowerCase(Locale.ROOT));
                }
            }
        }
    }

    /** The counts of requests for a heartbeat. */
    public Traffic.Builder traffic() {
        Traffic.Builder traffic = Traffic.newBuilder()
                .setFailed(Arrays.stream(counts(TYPES, FAILED)).sum());
        Arrays.stream(counts(READS, EXECUTED)).forEach(traffic::addReads);
        Arrays.stream(counts(WRITES, EXECUTED)).forEach(traffic::addWrites);
        return traffic;
    }

    private static List<OperationType> onKeys(boolean reads) {
        return Stream.of(Opcode.values())
                .filter(opcode -> opcode.traffic() == Opcode.Traffic.KEYS && opcode.isRead() == reads)
                .map(Opcode::type)
                .toList();
    }

    private long[] counts(List<OperationType> types, List<ErrorFamily> outcomes) {
        long[] total = new long[LatencyHistogram.BUCKETS];
        for (OperationType type : types) {
            for (ErrorFamily outcome : outcomes) {
                LatencyHistogram durations = requests.get(indexOf(type, outcome));
                if (durations != null) {
                    long[] counts = durations.counts();
                    Arrays.setAll(total, i -> total[i] + counts[i]);
                }
            }
        }
        return total;
    }

    public void malformedFrame() {
        malformedFrames.increment();
    }

    public void streamRefused() {
        refusedStreams.increment();
    }

    public void streamStuck() {
        stuckStreams.increment();
    }

    public void frameReceived() {
        framesIn.increment();
    }

    public void frameSent() {
        framesOut.increment();
    }

    public void streamsOpen(int count) {
        streams.set(count);
    }
}
