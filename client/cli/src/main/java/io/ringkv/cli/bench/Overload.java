package io.ringkv.cli.bench;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import java.util.ArrayList;
import java.util.List;

/**
 * What became of servers that were asked for far more than they can do.
 *
 * @param peak the best measurement before
 * @param during with many times its callers
 * @param after with as many callers as at the peak again
 * @param serversEnded processes of servers that ended meanwhile
 */
record Overload(
        AsyncCallers.Experience peak,
        AsyncCallers.Experience during,
        AsyncCallers.Experience after,
        long serversEnded) {
    /** Less than this share of the peak means that servers are busy with something else than answers. */
    private static final int LEAST_PERCENT = 80;

    /** What is wrong, a sentence each; empty when overload does no harm. */
    List<String> problems() {
        List<String> problems = new ArrayList<>();
        if (serversEnded > 0) {
            problems.add(serversEnded + " server processes ended");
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

    private void checkRate(String when, AsyncCallers.Experience result, List<String> problems) {
        long percent = Math.round(result.operationsPerSecond() * 100 / peak.operationsPerSecond());
        if (percent < LEAST_PERCENT) {
            problems.add("throughput " + when + " is " + percent + " % of the peak (expected: " + LEAST_PERCENT
                    + " % or more)");
        }
    }

    /** Whether the caller was told to come back later, and that nothing was done. */
    private static boolean isRefusal(ErrorCode code) {
        return code.family() == ErrorFamily.OVERLOADED || code == ErrorCode.DEADLINE_EXCEEDED_NOT_APPLIED;
    }
}
