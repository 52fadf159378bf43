package io.ringkv.cli.bench;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The effect of a cluster change on a running load.
 *
 * @param change the commands that made it
 * @param before the load before it
 * @param during from the first command to the end of the last
 * @param after right after that
 */
record ChangeResult(String change, BenchResult before, BenchResult during, BenchResult after) {
    private static final double TYPICAL = 50;
    private static final double TAIL = 99;

    /** Throughput of a phase relative to that before the change; NaN if no operation succeeded before. */
    double throughputShare(BenchResult phase) {
        return before.operations() == 0 ? Double.NaN : phase.operationsPerSecond() / before.operationsPerSecond();
    }

    /** The 99th percentile of a phase relative to that before the change; NaN if no operation succeeded before. */
    double tailFactor(BenchResult phase) {
        return before.operations() == 0 ? Double.NaN : phase.percentileMillis(TAIL) / before.percentileMillis(TAIL);
    }

    long failures() {
        return before.failures() + during.failures() + after.failures();
    }

    Map<String, @Nullable Object> describe() {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        object.put("change", change);
        object.put("before", before.describe());
        object.put("during", during.describe());
        object.put("after", after.describe());
        object.put("throughputShareDuring", known(throughputShare(during)));
        object.put("throughputShareAfter", known(throughputShare(after)));
        object.put("p50FactorDuring", known(during.percentileMillis(TYPICAL) / before.percentileMillis(TYPICAL)));
        object.put("p99FactorDuring", known(tailFactor(during)));
        object.put("p99FactorAfter", known(tailFactor(after)));
        return object;
    }

    private static @Nullable Double known(double value) {
        return Double.isFinite(value) ? value : null;
    }
}
