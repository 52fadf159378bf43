package io.ringkv.client.connection;

import io.ringkv.common.time.Backoff;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** Decides when, and through which others, a server that does not answer is probed. Not thread-safe. */
final class DetourSchedule {
    /** Two suffice even if one is in the client's own process, and so shares its broken link. */
    private static final int AT_ONCE = 2;

    /** A detour can fail by chance, and the next one must come before the waiting calls time out. */
    private static final long PAUSE_FIRST_MILLIS = 100;

    /** Limits what the clients of a dead server cost the others. */
    private static final long PAUSE_LONGEST_MILLIS = 3_000;

    private final Backoff pausesMillis = new Backoff(PAUSE_FIRST_MILLIS, PAUSE_LONGEST_MILLIS);
    private OptionalLong nextAtNanos = OptionalLong.empty();
    private int turn;

    boolean isDue(long nowNanos) {
        return nextAtNanos.isEmpty() || nowNanos - nextAtNanos.getAsLong() >= 0;
    }

    /** Starts a round of probes, and returns those of the addresses whose turn it is to forward one. */
    List<String> startRound(List<String> addresses, long nowNanos) {
        nextAtNanos = OptionalLong.of(nowNanos + TimeUnit.MILLISECONDS.toNanos(pausesMillis.failed()));
        List<String> chosen = new ArrayList<>();
        while (chosen.size() < Math.min(AT_ONCE, addresses.size())) {
            chosen.add(addresses.get(Math.floorMod(turn++, addresses.size())));
        }
        return chosen;
    }

    /** The server has answered, so its next failure is probed at once. */
    void reset() {
        pausesMillis.succeeded();
        nextAtNanos = OptionalLong.empty();
    }
}
