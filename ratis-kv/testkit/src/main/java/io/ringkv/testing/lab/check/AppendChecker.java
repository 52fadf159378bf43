package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.check.DependencyGraph.Edge;
import io.ringkv.testing.lab.check.DependencyGraph.Kind;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.MicroOperation;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import io.ringkv.testing.lab.history.Subject;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that transactions on append-only lists are strictly serializable, by the method of Elle (Kingsbury and
 * Alvaro). The elements of a list are unique, so its longest read shows the order of its appends, and every other read
 * shows between which two of them it took place. These dependencies and the real-time order must not form a cycle.
 */
public final class AppendChecker implements Checker {

    @Override
    public CheckResult check(History history) {
        List<Operation> transactions = history.operations().stream()
                .filter(operation -> operation.function().subject() == Subject.APPEND)
                .toList();
        return new Analysis(transactions).result();
    }

    /** @param previous what the same transaction appended to the list before; null if nothing */
    private record Append(int transaction, @Nullable Datum previous) {}

    private record Read(int transaction, List<Datum> elements) {}

    /** What happened to one list. */
    private static final class Accesses {
        private final Map<Datum, Append> appends = new LinkedHashMap<>();
        private final List<Read> reads = new ArrayList<>();
        private Read longest = new Read(0, List.of());

        private int writerAt(int position) {
            return Objects.requireNonNull(appends.get(longest.elements().get(position)))
                    .transaction();
        }
    }

    private static final class Analysis {
        private final List<Operation> transactions;
        private final Map<String, Accesses> lists = new LinkedHashMap<>();
        private final List<Violation> violations = new ArrayList<>();

        /** The transactions that were acknowledged, or of which an element was read. */
        private final BitSet committed = new BitSet();

        private long acknowledgedAppends;
        private String ambiguity = "";

        Analysis(List<Operation> transactions) {
            this.transactions = transactions;
        }

        CheckResult result() {
            IntStream.range(0, transactions.size()).forEach(this::collect);
            if (!ambiguity.isEmpty()) {
                violations.clear();
                return result(Verdict.UNKNOWN, ambiguity);
            }
            lists.forEach(this::checkReads);
            if (violations.isEmpty()) {
                DependencyGraph graph = new DependencyGraph(transactions);
                lists.forEach((key, list) -> addDependencies(key, list, graph));
                reportCycle(graph.cycle());
            }
            if (!violations.isEmpty()) {
                return result(Verdict.VIOLATED, violations.get(0).sentence());
            }
            return acknowledgedAppends == 0
                    ? result(Verdict.UNKNOWN, "no append was acknowledged, so nothing could be lost")
                    : result(Verdict.OK, "strictly serializable");
        }

        private CheckResult result(Verdict verdict, String finding) {
            long unknown = transactions.stream()
                    .filter(transaction -> transaction.outcome() == Outcome.INFO)
                    .count();
            String counts = transactions.size() + " transactions on " + lists.size() + " lists, " + acknowledgedAppends
                    + " appends acknowledged, " + unknown + " of unknown outcome";
            return new CheckResult(
                    Subject.APPEND, verdict, finding + "; " + counts, transactions.size(), unknown, violations);
        }

        /**
         * Files the steps of a transaction under their lists, and checks that it saw exactly its own appends so far.
         */
        private void collect(int index) {
            Operation transaction = transactions.get(index);
            committed.set(index, transaction.isOk());
            Map<String, Datum> lastAppended = new HashMap<>();
            Map<String, List<Datum>> lastRead = new HashMap<>();
            for (MicroOperation step :
                    MicroOperation.allOf(transaction.isOk() ? transaction.output() : transaction.input())) {
                Accesses list = lists.computeIfAbsent(step.key(), key -> new Accesses());
                if (step.isAppend()) {
                    addAppend(list, step, new Append(index, lastAppended.put(step.key(), step.value())));
                    acknowledgedAppends += transaction.isOk() ? 1 : 0;
                    if (lastRead.getOrDefault(step.key(), List.of()).contains(step.value())) {
                        report(step.key(), "has " + step.value() + " before the reader appended it", index);
                    }
                } else if (transaction.isOk()) {
                    Read read = new Read(index, step.value().items());
                    Datum own = lastAppended.get(step.key());
                    int size = read.elements().size();
                    if (own != null
                            && (size == 0 || !read.elements().get(size - 1).equals(own))) {
                        report(step.key(), "does not end with the reader's own append of " + own, index);
                    }
                    list.reads.add(read);
                    lastRead.merge(
                            step.key(), read.elements(), (one, other) -> one.size() > other.size() ? one : other);
                    list.longest = size > list.longest.elements().size() ? read : list.longest;
                }
            }
        }

        private void addAppend(Accesses list, MicroOperation step, Append append) {
            Append other = list.appends.get(step.value());
            if (other == null || !transactions.get(other.transaction()).mayHaveHappened()) {
                list.appends.put(step.value(), append);
            } else if (transactions.get(append.transaction()).mayHaveHappened()) {
                ambiguity = step.value() + " is appended to " + step.key() + " twice, but elements must be unique";
            }
        }

        /** All reads must be prefixes of one sequence of elements that were really appended. */
        private void checkReads(String key, Accesses list) {
            List<Datum> order = list.longest.elements();
            int reader = list.longest.transaction();
            Set<Datum> seen = new HashSet<>();
            Datum before = null;
            for (Datum element : order) {
                Append append = list.appends.get(element);
                if (append == null) {
                    report(key, "has " + element + ", which was never appended", reader);
                } else if (!seen.add(element)) {
                    report(key, "has " + element + " twice", append.transaction(), reader);
                } else if (!transactions.get(append.transaction()).mayHaveHappened()) {
                    report(key, "has " + element + ", whose transaction failed (G1a)", append.transaction(), reader);
                } else if (append.previous() != null && !append.previous().equals(before)) {
                    report(
                            key,
                            "does not have " + append.previous() + " right before " + element,
                            append.transaction(),
                            reader);
                } else {
                    committed.set(append.transaction());
                }
                before = element;
            }
            list.reads.stream()
                    .filter(read -> !read.elements()
                            .equals(order.subList(0, read.elements().size())))
                    .findFirst()
                    .ifPresent(read -> report(key, "was read in two incompatible orders", read.transaction(), reader));
        }

        private void addDependencies(String key, Accesses list, DependencyGraph graph) {
            int length = list.longest.elements().size();
            for (int i = 1; i < length; i++) {
                graph.add(list.writerAt(i - 1), list.writerAt(i), Kind.WRITE_WRITE, key);
            }
            Set<Integer> readersOfAll = new LinkedHashSet<>();
            for (Read read : list.reads) {
                int size = read.elements().size();
                if (size > 0) {
                    graph.add(list.writerAt(size - 1), read.transaction(), Kind.WRITE_READ, key);
                }
                if (size < length) {
                    graph.add(read.transaction(), list.writerAt(size), Kind.READ_WRITE, key);
                } else {
                    readersOfAll.add(read.transaction());
                }
            }
            addUnread(key, list, readersOfAll, graph);
        }

        /**
         * A committed append that nobody read follows all that was read. If it was lost, that contradicts real time.
         */
        private void addUnread(String key, Accesses list, Set<Integer> readersOfAll, DependencyGraph graph) {
            Set<Datum> read = new HashSet<>(list.longest.elements());
            Set<Integer> writers = new LinkedHashSet<>();
            list.appends.forEach((element, append) -> {
                if (committed.get(append.transaction()) && !read.contains(element)) {
                    writers.add(append.transaction());
                }
            });
            int junction = graph.addNode();
            for (int writer : writers) {
                graph.add(junction, writer, Kind.READ_WRITE, key);
                if (!read.isEmpty()) {
                    graph.add(list.writerAt(read.size() - 1), writer, Kind.WRITE_WRITE, key);
                }
            }
            readersOfAll.stream()
                    .filter(reader -> !writers.contains(reader))
                    .forEach(reader -> graph.add(reader, junction, Kind.READ_WRITE, key));
            // Through the junction these would precede themselves. Two of them already form a cycle.
            readersOfAll.stream()
                    .filter(writers::contains)
                    .limit(2)
                    .forEach(reader -> writers.forEach(writer -> graph.add(reader, writer, Kind.READ_WRITE, key)));
        }

        private void report(String key, String finding, int... involved) {
            add(key, "list " + key + " " + finding, involved);
        }

        private void reportCycle(List<Edge> cycle) {
            if (!cycle.isEmpty()) {
                String steps = cycle.stream().map(this::describe).collect(Collectors.joining(", "));
                String key = cycle.stream()
                        .map(Edge::key)
                        .max(Comparator.naturalOrder())
                        .orElseThrow();
                add(
                        key,
                        "not strictly serializable (" + anomaly(cycle) + "): " + steps,
                        cycle.stream().mapToInt(Edge::from).toArray());
            }
        }

        private String describe(Edge edge) {
            String first = "process " + transactions.get(edge.from()).process();
            String second = "process " + transactions.get(edge.to()).process();
            return switch (edge.kind()) {
                case WRITE_WRITE -> first + " appended to " + edge.key() + " before " + second;
                case WRITE_READ -> first + " appended to " + edge.key() + " what " + second + " read";
                case READ_WRITE -> first + " read " + edge.key() + " without the append of " + second;
                case REAL_TIME -> first + " ended before " + second + " began";
            };
        }

        /** The name that Adya and Elle give to such a cycle. */
        private static String anomaly(List<Edge> cycle) {
            List<Kind> kinds = cycle.stream().map(Edge::kind).toList();
            int missed = Collections.frequency(kinds, Kind.READ_WRITE);
            String name =
                    missed > 1 ? "G2-item" : missed == 1 ? "G-single" : kinds.contains(Kind.WRITE_READ) ? "G1c" : "G0";
            return kinds.contains(Kind.REAL_TIME) ? name + "-realtime" : name;
        }

        /** The culprit is the transaction that began last. */
        private void add(String key, String sentence, int... involved) {
            if (violations.size() < CheckResult.MAX_VIOLATIONS) {
                List<Operation> window = IntStream.of(involved)
                        .distinct()
                        .sorted()
                        .mapToObj(transactions::get)
                        .toList();
                violations.add(new Violation(key, sentence, window, window.get(window.size() - 1), List.of()));
            }
        }
    }
}
