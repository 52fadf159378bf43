package io.ringkv.raft.workaround;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** The decisions of {@code LogCacheLimit}. Pure. */
public final class LogCacheRules {

    /** The heap that one log's cache uses for its closed segments and for its open segment. */
    public record Usage(long closedBytes, long openBytes) {

        public long bytes() {
            return closedBytes + openBytes;
        }
    }

    private LogCacheRules() {}

    /**
     * The first index that must stay cached: entries that are not committed yet, and entries that an up-to-date
     * follower still needs. A follower that is dead or far behind holds nothing in the cache; it is served from the
     * files.
     *
     * @param followerIndexes the indexes from which the leader may send to its followers
     * @param formerEnd the end of the log a short while ago; a follower that needs nothing up to it is up to date
     */
    public static long firstNeeded(long committedIndex, LongStream followerIndexes, long formerEnd) {
        return followerIndexes.filter(index -> index > formerEnd).reduce(committedIndex + 1, Math::min);
    }

    /**
     * Chooses the logs whose open segment is closed early, so that the open segments use at most three quarters of the
     * limit. Closing a segment costs fsyncs, so the largest are chosen, and each is larger than its even share of those
     * three quarters. A log that still caches a closed segment is left alone, because closing another would free
     * nothing.
     *
     * @return positions in {@code logs}
     */
    public static List<Integer> segmentsToClose(List<Usage> logs, long limitBytes) {
        long excess = logs.stream().mapToLong(Usage::openBytes).sum() - limitBytes / 4 * 3;
        List<Integer> largestFirst = IntStream.range(0, logs.size())
                .boxed()
                .sorted(Comparator.comparingLong(log -> -logs.get(log).openBytes()))
                .toList();
        List<Integer> chosen = new ArrayList<>();
        for (int log : largestFirst) {
            if (excess <= 0) {
                break;
            }
            excess -= logs.get(log).openBytes();
            if (logs.get(log).closedBytes() == 0) {
                chosen.add(log);
            }
        }
        return chosen;
    }
}
