package io.ringkv.cli.bench;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import java.util.ArrayList;
import java.util.List;

/**
 * The result of an overload test.
 *
 * @param peak the best measurement before the overload
 * @param during the measurement with a multiple of the peak's callers
 * @param after the measurement afterwards, with the peak's callers again
 * @param serversEnded number of server processes that exited during the test
 */
record Overload(AsyncCallers.Result peak, AsyncCallers.Result during, AsyncCallers.Result after, long serversEnded) {
    /** Below this share of the peak, the servers spend too much time on work other than serving requests. */
    private static final int LEAST_PERCENT = 80;

    /** Describes each problem in one sentence; empty if the cluster coped with the overload. */
    List<String> problems() {
        List<String> problems = new ArrayList<>();
        if (serversEnded > 0) {
            problems.add(serversEnded + " server processes exited");
        }
        checkRate("under overload", during, problems);
        checkRate("after the overload", after, problems);
        during.failures().forEach((code, count) -> {
            if (!isRefusal(code)) {
                problems.add(count + " operations failed with " + code + " under overload");
            }
        });
        if (!after.failures().isEmpty()) {
            problems.add("operations failed after the overload: " + after.failures());
        }
        return problems;
    }

    private void checkRate(String when, AsyncCallers.Result result, List<String> problems) {
        long percent = Math.round(result.operationsPerSecond() * 100 / peak.operationsPerSecond());
        if (percent < LEAST_PERCENT) {
            problems.add("throughput " + when + " is " + percent + " % of the peak (expected: " + LEAST_PERCENT
                    + " % or more)");
        }
    }

    /** Whether the error means that the operation was not applied and may be retried later. */
    private static boolean isRefusal(ErrorCode code) {
        return code.family() == ErrorFamily.OVERLOADED
                || code == ErrorCode.DEADLINE_EXCEEDED_NOT_APPLIED
                || code == ErrorCode.ABANDONED;
    }
}
