package io.ringkv.manager.control.health;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Damps conditions that come and go, as routers damp flapping routes. A condition is active once it has held for
 * {@link #CONFIRM_MILLIS}, and until it has been absent for as long. It is remembered for {@link #HOLD_FIRST_MILLIS}
 * after it has ended, and twice as long after each relapse. Not thread-safe.
 *
 * @param <K> identifies a condition
 */
final class FlapDamper<K> {

    /**
     * Longer than a garbage collection or a lost probe, and shorter than a new manager leader waits before it
     * rebalances.
     */
    static final long CONFIRM_MILLIS = 3_000;

    static final long HOLD_FIRST_MILLIS = 10_000;

    /** Also the time after which a condition that has ended is forgotten. */
    static final long HOLD_LONGEST_MILLIS = 600_000;

    private static final class History {
        private boolean holds;
        private boolean isActive;
        private boolean isRemembered;
        private long changedMillis;
        private long holdMillis;
    }

    /** The order of iteration has no effect. */
    private final Map<K, History> histories = new HashMap<>();

    /** Notes the conditions that hold now. */
    void observe(Set<K> holding, long nowMillis) {
        holding.forEach(condition -> histories.computeIfAbsent(condition, first -> new History()));
        histories.forEach((condition, history) -> update(history, holding.contains(condition), nowMillis));
        histories
                .values()
                .removeIf(history -> !history.holds
                        && (history.holdMillis == 0 || nowMillis - history.changedMillis >= HOLD_LONGEST_MILLIS));
    }

    private static void update(History history, boolean holds, long nowMillis) {
        if (holds != history.holds) {
            history.holds = holds;
            history.changedMillis = nowMillis;
        }
        long lastedMillis = nowMillis - history.changedMillis;
        if (lastedMillis < CONFIRM_MILLIS) {
            return;
        }
        if (holds && !history.isActive) {
            history.holdMillis = Math.min(HOLD_LONGEST_MILLIS, Math.max(HOLD_FIRST_MILLIS, 2 * history.holdMillis));
        }
        history.isActive = holds;
        history.isRemembered = holds || (history.isRemembered && lastedMillis < history.holdMillis);
    }

    boolean isActive(K condition) {
        History history = histories.get(condition);
        return history != null && history.isActive;
    }

    /** Whether the condition is active, or was so too recently to be trusted not to return. */
    boolean isRemembered(K condition) {
        History history = histories.get(condition);
        return history != null && history.isRemembered;
    }
}
