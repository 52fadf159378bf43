package io.ringkv.app;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import java.time.InstantSource;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns the operator when the machine's wall clock is set back. Used by one thread. */
final class ClockWatch {
    private static final long TOLERANCE_MILLIS = 1_000;

    private final InstantSource wallClock;
    private final NanoClock clock;
    private final Consumer<RingKvException> operator;
    private final SetBackDetector detector;

    ClockWatch(InstantSource wallClock, NanoClock clock, Consumer<RingKvException> operator) {
        this.wallClock = wallClock;
        this.clock = clock;
        this.operator = operator;
        this.detector = new SetBackDetector(TOLERANCE_MILLIS, wallClock.millis(), clock.nanos());
    }

    /** Watches this machine's clock and logs the warnings. */
    static ClockWatch ofMachine() {
        Logger log = LoggerFactory.getLogger(ClockWatch.class);
        return new ClockWatch(
                InstantSource.system(),
                NanoClock.system(),
                notice -> log.warn("event=clock-went-backwards {}", notice.getMessage()));
    }

    /** Checks the clock. Call this about once a second. */
    void check() {
        detector.look(wallClock.millis(), clock.nanos())
                .ifPresent(backMillis -> operator.accept(RingKvException.builder(ErrorCode.CLOCK_WENT_BACKWARDS)
                        .sentence("The clock of this machine was set back by " + backMillis + " ms, to "
                                + wallClock.instant())
                        .build()));
    }
}
