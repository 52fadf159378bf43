package io.ringkv.client.operation;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.InstantSource;

/**
 * The settings of an {@link OperationRunner}.
 *
 * @param openRequestsMax maximum number of outstanding requests
 * @param openBytesMax maximum total size of their operations
 * @param sessionIdleMillis the idle time, in shard time, after which a session of this client expires
 * @param wallClock the wall clock, which keeps running while the machine is suspended
 * @param meterRegistry the registry for metrics
 */
public record RunnerSettings(
        int openRequestsMax,
        long openBytesMax,
        long sessionIdleMillis,
        InstantSource wallClock,
        MeterRegistry meterRegistry) {}
