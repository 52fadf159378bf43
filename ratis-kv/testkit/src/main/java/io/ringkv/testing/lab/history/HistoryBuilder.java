package io.ringkv.testing.lab.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Builds a history from invocation and completion events. The order in which they are added counts; timestamps need not
 * increase. An invocation without a completion gets an unknown outcome. Used by one thread.
 */
public final class HistoryBuilder {
    /** Maximum number of events; more would not fit into memory. */
    public static final int MAX_EVENTS = 20_000_000;

    private final Map<Long, Open> open = new LinkedHashMap<>();
    private final List<Operation> operations = new ArrayList<>();
    private final List<FaultEvent> faults = new ArrayList<>();
    private int place;
    private long lastNanos;

    /**
     * Adds the next event.
     *
     * @throws IllegalArgumentException if it is inconsistent with the earlier events
     */
    public void add(Event event) {
        if (place >= MAX_EVENTS) {
            throw new IllegalArgumentException("more than " + MAX_EVENTS + " events");
        }
        lastNanos = Math.max(lastNanos, event.timeNanos());
        Outcome outcome = event.outcome();
        if (outcome == null) {
            Shape.checkInput(event.function(), event.value());
            Open other = open.putIfAbsent(event.process(), new Open(event, place));
            if (other != null) {
                throw new IllegalArgumentException("process " + event.process() + " calls "
                        + event.function().text() + " while its "
                        + other.call().function().text() + " is open");
            }
        } else {
            Open call = open.remove(event.process());
            if (call == null) {
                throw new IllegalArgumentException("process " + event.process() + " has an outcome without a call");
            }
            if (call.call().function() != event.function() || !call.call().key().equals(event.key())) {
                throw new IllegalArgumentException("process " + event.process() + " called "
                        + call.call().function().text() + " " + call.call().key() + ", but the outcome is of "
                        + event.function().text() + " " + event.key());
            }
            if (outcome == Outcome.OK) {
                Shape.checkOutput(event.function(), event.value());
            }
            close(call, event, outcome, outcome == Outcome.INFO ? Operation.NEVER : place);
        }
        place++;
    }

    /** Adds a fault event. */
    public void add(FaultEvent fault) {
        faults.add(fault);
    }

    private void close(Open call, Event end, Outcome outcome, int completed) {
        Event start = call.call();
        operations.add(new Operation(
                start.process(),
                start.function(),
                start.key(),
                start.value(),
                outcome == Outcome.INFO ? Datum.nothing() : end.value(),
                outcome,
                end.error(),
                start.timeNanos(),
                Math.max(start.timeNanos(), end.timeNanos()),
                call.place(),
                completed));
    }

    /** Returns the history of the events added so far. */
    public History build() {
        List<Operation> all = new ArrayList<>(operations);
        for (Open call : open.values()) {
            Event start = call.call();
            all.add(new Operation(
                    start.process(),
                    start.function(),
                    start.key(),
                    start.value(),
                    Datum.nothing(),
                    Outcome.INFO,
                    "no outcome",
                    start.timeNanos(),
                    Math.max(start.timeNanos(), lastNanos),
                    call.place(),
                    Operation.NEVER));
        }
        all.sort(Comparator.comparingInt(Operation::invoked));
        return new History(all, faults);
    }

    private record Open(Event call, int place) {}
}
