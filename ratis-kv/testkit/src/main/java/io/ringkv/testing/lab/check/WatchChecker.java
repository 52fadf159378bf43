package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.ObservedChange;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import io.ringkv.testing.lab.history.Subject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that each watcher, from its list on, receives every change of a key once and in order, and nothing else.
 *
 * <p>A change is known from its acknowledgement, or because some watcher saw it. Nobody acknowledges an expiry, so one
 * that all watchers miss is found by the version of the next put. Used once, by one thread.
 */
public final class WatchChecker implements Checker {
    private final Findings findings = new Findings();
    private final Map<String, Key> keys = new TreeMap<>();
    private long events;
    private long expiries;

    /** A change, and the operation that shows it. */
    private record Known(ObservedChange change, Operation by) {
        boolean isAcknowledged() {
            return by.function() == Function.CHANGE;
        }
    }

    /** All that is known of one key. */
    private static final class Key {
        final NavigableMap<Long, Known> changes = new TreeMap<>();
        final Map<String, Operation> puts = new HashMap<>();
        final Map<String, Known> firstOfValue = new HashMap<>();
        int unknownDeletions;
        long highestSeen;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public CheckResult check(History history) {
        List<Operation> operations = history.operations().stream()
                .filter(operation -> operation.function().subject() == Subject.WATCH)
                .toList();
        List<Operation> observations = operations.stream()
                .filter(operation -> operation.function() != Function.CHANGE && operation.isOk())
                .toList();
        operations.stream()
                .filter(operation -> operation.function() == Function.CHANGE)
                .forEach(this::addWrite);
        for (Operation observation : observations) {
            observation.output().items().forEach(item -> addSeen(new Known(ObservedChange.parse(item), observation)));
        }
        Map<String, Watcher> watchers = new HashMap<>();
        long restarts = 0;
        for (Operation observation : observations) {
            if (observation.function() == Function.LIST) {
                watchers.put(observation.key(), new Watcher(observation));
            } else if (watchers.containsKey(observation.key())) {
                watchers.get(observation.key()).receive(observation);
                restarts += observation.input() == Datum.nothing() ? 0 : 1;
            } else {
                findings.report(observation.key(), observation.key() + " watched without a list", observation);
            }
        }
        String counts = watchers.size() + " watchers received " + events + " events, " + expiries
                + " of them expiries, and restarted " + restarts + " times from a cursor";
        return findings.result(Subject.WATCH, operations, "every change once and in order", doubt(), counts);
    }

    private String doubt() {
        return keys.entrySet().stream()
                .filter(key -> key.getValue().changes.higherKey(key.getValue().highestSeen) != null)
                .map(key -> "no watcher reached the last change of " + key.getKey() + ", so a gap could be hidden")
                .findFirst()
                .orElse("");
    }

    private Key key(String name) {
        return keys.computeIfAbsent(name, unused -> new Key());
    }

    @SuppressWarnings("ReferenceEquality")
    private void addWrite(Operation write) {
        Key key = key(write.key());
        boolean isPut = write.input() != Datum.nothing();
        String value = isPut ? write.input().items().get(0).toString() : "";
        if (isPut) {
            // A put that is repeated under an idempotency key counts from its first attempt that may have been applied.
            key.puts.merge(value, write, (first, again) -> first.mayHaveHappened() ? first : again);
        } else if (write.outcome() == Outcome.INFO) {
            key.unknownDeletions++;
        }
        long revision = write.isOk() ? Long.parseLong(write.output().toString()) : 0;
        if (revision != 0) {
            add(
                    key,
                    new Known(
                            new ObservedChange(
                                    write.key(),
                                    revision,
                                    isPut ? ObservedChange.Type.PUT : ObservedChange.Type.DELETE,
                                    0,
                                    value),
                            write));
        }
    }

    /** Returns whether the change is new. A revision has one change per key, and a value one revision. */
    private boolean add(Key key, Known known) {
        ObservedChange change = known.change();
        Known first = key.changes.putIfAbsent(change.revision(), known);
        if (first != null) {
            if (first.change().type() != change.type()
                    || !first.change().value().equals(change.value())) {
                report(known, "contradicts another change at that revision", first.by());
            }
            return false;
        }
        Known sameValue =
                change.type() == ObservedChange.Type.PUT ? key.firstOfValue.putIfAbsent(change.value(), known) : null;
        if (sameValue != null) {
            report(known, "repeats the put at revision " + sameValue.change().revision(), sameValue.by());
        }
        return true;
    }

    /** Checks that somebody asked for the change. */
    private void addSeen(Known seen) {
        ObservedChange change = seen.change();
        Key key = key(change.key());
        key.highestSeen = Math.max(key.highestSeen, change.revision());
        boolean isNew = add(key, seen);
        Operation put = key.puts.get(change.value());
        if (change.type() == ObservedChange.Type.DELETE && isNew && --key.unknownDeletions < 0) {
            report(seen, "is a deletion that nobody requested");
        } else if (change.type() == ObservedChange.Type.PUT && put == null) {
            report(seen, "has a value that nobody wrote");
        } else if (change.type() == ObservedChange.Type.PUT
                && put != null
                && (!put.mayHaveHappened() || seen.by().precedes(put))) {
            report(seen, "has the value of a put that had failed or not begun", put);
        }
    }

    private void report(Known known, String what, Operation... others) {
        String actor =
                known.isAcknowledged() ? "a writer" : "watcher " + known.by().key();
        findings.report(
                known.change().key(), actor + " got '" + known.change() + "', which " + what, known.by(), others);
    }

    /** What one watcher believes: the last change of each key. */
    private final class Watcher {
        private final Operation list;
        private final Map<String, Known> last = new HashMap<>();

        Watcher(Operation list) {
            this.list = list;
            for (Datum item : list.output().items()) {
                Known listed = new Known(ObservedChange.parse(item), list);
                ObservedChange entry = listed.change();
                if (last.put(entry.key(), listed) != null) {
                    report(listed, "lists the key a second time");
                }
                Known next = value(key(entry.key()).changes.higherEntry(entry.revision()));
                if (next != null && next.by().precedes(list)) {
                    report(listed, "was replaced before the list began", next.by());
                }
            }
        }

        void receive(Operation watch) {
            for (Datum item : watch.output().items()) {
                Known event = new Known(ObservedChange.parse(item), watch);
                Known before = last.put(event.change().key(), event);
                events++;
                if (before == null ? followsList(event) : follows(before, event)) {
                    checkTransition(before, event);
                }
            }
        }

        /** The key was absent from the list, so only real time says which changes are due. */
        private boolean followsList(Known event) {
            NavigableMap<Long, Known> changes = key(event.change().key()).changes;
            Known own = changes.getOrDefault(event.change().revision(), event);
            Known previous = value(changes.lowerEntry(event.change().revision()));
            if (own.by().precedes(list)) {
                report(event, "is older than its list", list, own.by());
            } else if (previous != null && previous.isAcknowledged() && list.precedes(previous.by())) {
                reportGap(event, list, previous);
            } else {
                return true;
            }
            return false;
        }

        private boolean follows(Known before, Known event) {
            long revision = event.change().revision();
            Known due = value(key(event.change().key())
                    .changes
                    .higherEntry(before.change().revision()));
            if (revision <= before.change().revision()) {
                report(event, "came twice or out of order, after '" + before.change() + "'", before.by());
            } else if (due != null && due.change().revision() < revision) {
                reportGap(event, before.by(), due);
            } else {
                return true;
            }
            return false;
        }

        private void reportGap(Known event, Operation before, Known missed) {
            report(event, "skips the change at revision " + missed.change().revision(), before, missed.by());
        }

        private void checkTransition(@Nullable Known before, Known event) {
            ObservedChange change = event.change();
            long version = before == null ? 0 : before.change().version();
            if (change.type() == ObservedChange.Type.PUT ? change.version() != version + 1 : version == 0) {
                String state = before == null ? "a list without the key" : "'" + before.change() + "'";
                report(event, "cannot follow " + state + ": an event is missing", before == null ? list : before.by());
            } else if (before != null && change.type() == ObservedChange.Type.EXPIRE) {
                expiries++;
                Operation put = key(change.key()).puts.get(before.change().value());
                if (put != null) {
                    checkExpiry(put, event);
                }
            }
        }

        private void checkExpiry(Operation put, Known expiry) {
            long ttlMillis = Long.parseLong(put.input().items().get(1).toString());
            if (ttlMillis == 0) {
                report(expiry, "removes a value that has no TTL", put);
            } else if (TimeToLive.outlasts(put, ttlMillis, expiry.by())) {
                report(expiry, "removes a value before its TTL of " + ttlMillis + " ms has passed", put);
            }
        }
    }

    private static @Nullable Known value(Map.@Nullable Entry<Long, Known> entry) {
        return entry == null ? null : entry.getValue();
    }
}
