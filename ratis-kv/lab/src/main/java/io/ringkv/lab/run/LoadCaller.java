package io.ringkv.lab.run;

import io.ringkv.common.error.Effect;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.workload.Workload.Operator;
import io.ringkv.lab.workload.call.Access;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.lab.workload.call.ContradictionException;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Performs operations one after the other and records each. Runs on its own thread. */
final class LoadCaller {
    /** A store that refuses at once must not be asked a million times per second. */
    private static final long PAUSE_AFTER_FAILURE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** Error of an operation whose caller hangs, or was ended by a defect. */
    private static final String UNENDED = "unended";

    private final Access access;
    private final Recorder recorder;
    private final Recorder.Log log;
    private final LiveCounts counts;
    private final Pace pace;

    /** When the operation in flight began; the highest value if there is none. */
    private volatile long busySinceNanos = Long.MAX_VALUE;

    LoadCaller(Access access, Recorder recorder, LiveCounts counts, Pace pace) {
        this.access = access;
        this.recorder = recorder;
        this.log = recorder.newLog();
        this.counts = counts;
        this.pace = pace;
    }

    /** Works until it is told to stop, or nothing more can be recorded. */
    void run(Operator operator, BooleanSupplier stop) {
        while (!stop.getAsBoolean() && log.reserve()) {
            long due = pace.await(recorder, stop);
            if (stop.getAsBoolean()) {
                return;
            }
            busySinceNanos = recorder.nowNanos();
            Operation done = perform(operator.next());
            busySinceNanos = Long.MAX_VALUE;
            counts.count(done, done.endNanos() - Math.min(due, done.startNanos()));
            if (!done.succeeded()) {
                LockSupport.parkNanos(PAUSE_AFTER_FAILURE_NANOS);
            }
        }
    }

    long busySinceNanos() {
        return busySinceNanos;
    }

    /** Performs and counts one operation at once, unless nothing more can be recorded. */
    void runOnce(WorkloadCall call) {
        if (log.reserve()) {
            Operation done = perform(call);
            counts.count(done, done.endNanos() - done.startNanos());
        }
    }

    /** Does one operation. */
    Operation perform(WorkloadCall call) {
        long start = recorder.nowNanos();
        log.begin(operation(call, Datum.nothing(), Outcome.INFO, UNENDED, start, start));
        Operation operation;
        try {
            Answer answer = call.action().perform(access);
            long end = recorder.nowNanos();
            Outcome outcome = answer.refusal().isEmpty() ? Outcome.OK : Outcome.FAIL;
            operation = operation(call, answer.output(), outcome, answer.refusal(), start, end);
        } catch (RingKvException e) {
            long end = recorder.nowNanos();
            boolean harmless = call.function().isRead() || e.code().effect() == Effect.NOT_APPLIED;
            Outcome outcome = harmless ? Outcome.FAIL : Outcome.INFO;
            operation = operation(call, Datum.nothing(), outcome, e.code().name(), start, end);
        } catch (ContradictionException e) {
            String said = Operation.CONTRADICTION + ": " + e.getMessage();
            operation = operation(call, Datum.nothing(), Outcome.INFO, said, start, recorder.nowNanos());
        }
        log.add(operation);
        return operation;
    }

    private Operation operation(WorkloadCall call, Datum output, Outcome outcome, String error, long start, long end) {
        return Operation.unplaced(
                log.process(), call.function(), call.key(), call.input(), output, outcome, error, start, end);
    }
}
