package io.ringkv.lab.run;

import io.ringkv.testing.lab.check.CheckResult;
import io.ringkv.testing.lab.check.Checkers;
import io.ringkv.testing.lab.check.Verdict;
import io.ringkv.testing.lab.history.FaultEvent;
import io.ringkv.testing.lab.history.History;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The result of a run. Immutable.
 *
 * @param history all that was done, preparation and last reads included
 * @param fromNanos start of the load, on the clock of the history
 * @param toNanos end of the load
 * @param figures of the load
 * @param failovers what it cost writers that shards lost their leaders, by kind of fault
 * @param checks what the checkers found in the history
 * @param replicas whether the replicas of each shard were equal
 * @param checkMillis how long they took
 * @param leaders who led what, as the shard manager knew it
 * @param clientRetries attempts of the clients after the first
 * @param connectionsCut connections of the clients that were cut by the lab
 * @param note why the run says less than it should; empty if it says all
 * @param doubts problems of the run itself; any entry rules out the verdict OK
 */
public record RunResult(
        History history,
        long fromNanos,
        long toNanos,
        RunFigures figures,
        Map<String, Failover> failovers,
        List<CheckResult> checks,
        ReplicaFindings replicas,
        long checkMillis,
        List<Leadership> leaders,
        long clientRetries,
        long connectionsCut,
        String note,
        List<String> doubts) {
    /** Copies the lists. */
    public RunResult {
        failovers = Collections.unmodifiableMap(new TreeMap<>(failovers));
        checks = List.copyOf(checks);
        leaders = List.copyOf(leaders);
        Objects.requireNonNull(note, "note");
        doubts = List.copyOf(doubts);
    }

    /** How long there was load: less than planned if something ended it early. */
    public Duration loadTime() {
        return Duration.ofNanos(toNanos - fromNanos);
    }

    /** How many faults of each kind were made. */
    public Map<String, Long> faultsByKind() {
        Map<String, Long> faults = new TreeMap<>();
        for (FaultEvent event : history.faults()) {
            if (!event.isUndoing()) {
                faults.merge(event.function(), 1L, Long::sum);
            }
        }
        return faults;
    }

    /** The same, naming faults that were asked for and never made. */
    public RunResult without(Collection<String> kinds) {
        Set<String> left = new TreeSet<>(kinds);
        left.removeAll(faultsByKind().keySet());
        if (left.isEmpty()) {
            return this;
        }
        String more = "requested but never injected: " + String.join(", ", left);
        return new RunResult(
                history,
                fromNanos,
                toNanos,
                figures,
                failovers,
                checks,
                replicas,
                checkMillis,
                leaders,
                clientRetries,
                connectionsCut,
                note.isEmpty() ? more : note + "; " + more,
                doubts);
    }

    /**
     * How often a shard got another leader, for whatever reason. A new manager does not know any at first: that is no
     * change.
     */
    public long leaderChanges() {
        Map<Integer, String> last = new HashMap<>();
        long changes = 0;
        for (Leadership leadership : leaders) {
            if (!leadership.server().isEmpty()) {
                String before = last.put(leadership.shard(), leadership.server());
                changes += before == null || before.equals(leadership.server()) ? 0 : 1;
            }
        }
        return changes;
    }

    /** What all checkers and the comparison of replicas found together; at best UNKNOWN if there are doubts. */
    public Verdict verdict() {
        return Checkers.verdict(checks).and(replicas.verdict()).and(doubts.isEmpty() ? Verdict.OK : Verdict.UNKNOWN);
    }
}
