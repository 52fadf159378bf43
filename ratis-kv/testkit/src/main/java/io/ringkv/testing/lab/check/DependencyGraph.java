package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.Operation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * Which transactions must precede which in a serial order. A history is strictly serializable if this graph has no
 * cycle (Adya). The first nodes are the transactions; the others are junctions, through which many transactions precede
 * many others with few edges. Used by one thread.
 */
final class DependencyGraph {
    /** Each try is a search of the whole graph. */
    private static final int MAX_TRIES_TO_SHORTEN = 16;

    /** Why one transaction precedes another. */
    enum Kind {
        WRITE_WRITE,
        WRITE_READ,
        READ_WRITE,
        REAL_TIME
    }

    /** @param key the list that causes the dependency; empty for real time */
    record Edge(int from, int to, Kind kind, String key) {}

    private final int transactions;
    private final List<List<Edge>> outgoing = new ArrayList<>();

    /** Creates the graph of the real-time order, with one junction for each completion. */
    DependencyGraph(List<Operation> operations) {
        transactions = operations.size();
        operations.forEach(unused -> addNode());
        List<Integer> byCompletion = IntStream.range(0, transactions)
                .filter(node -> operations.get(node).isOk())
                .boxed()
                .sorted(Comparator.comparingInt(node -> operations.get(node).completed()))
                .toList();
        int[] completions = new int[byCompletion.size()];
        for (int i = 0; i < completions.length; i++) {
            int junction = addNode();
            completions[i] = operations.get(byCompletion.get(i)).completed();
            add(byCompletion.get(i), junction, Kind.REAL_TIME, "");
            if (i > 0) {
                add(junction - 1, junction, Kind.REAL_TIME, "");
            }
        }
        for (int node = 0; node < transactions; node++) {
            int found = Arrays.binarySearch(completions, operations.get(node).invoked());
            int earlier = found < 0 ? -found - 1 : found;
            if (earlier > 0) {
                add(transactions + earlier - 1, node, Kind.REAL_TIME, "");
            }
        }
    }

    int addNode() {
        outgoing.add(new ArrayList<>(2));
        return outgoing.size() - 1;
    }

    /** Adds an edge, unless it leads from a transaction to itself. */
    void add(int from, int to, Kind kind, String key) {
        if (from != to) {
            outgoing.get(from).add(new Edge(from, to, kind, key));
        }
    }

    /** Returns a short cycle of edges between transactions, or an empty list if there is no cycle. */
    List<Edge> cycle() {
        return anyCycle().stream()
                .filter(node -> node < transactions)
                .limit(MAX_TRIES_TO_SHORTEN)
                .map(this::shortestCycleThrough)
                .min(Comparator.comparingInt(List::size))
                .orElse(List.of());
    }

    /** Sorts topologically. Each node that remains has a predecessor that remains, so walking back finds a cycle. */
    @SuppressWarnings("MixedMutabilityReturnType")
    private List<Integer> anyCycle() {
        int[] waitsFor = new int[outgoing.size()];
        outgoing.forEach(edges -> edges.forEach(edge -> waitsFor[edge.to()]++));
        Deque<Integer> free = new ArrayDeque<>();
        IntStream.range(0, waitsFor.length).filter(node -> waitsFor[node] == 0).forEach(free::add);
        while (!free.isEmpty()) {
            for (Edge edge : outgoing.get(free.remove())) {
                if (--waitsFor[edge.to()] == 0) {
                    free.add(edge.to());
                }
            }
        }
        int[] predecessor = new int[waitsFor.length];
        int start = -1;
        for (int node = waitsFor.length - 1; node >= 0; node--) {
            if (waitsFor[node] > 0) {
                start = node;
                outgoing.get(node).forEach(edge -> predecessor[edge.to()] = edge.from());
            }
        }
        if (start < 0) {
            return List.of();
        }
        boolean[] visited = new boolean[waitsFor.length];
        while (!visited[start]) {
            visited[start] = true;
            start = predecessor[start];
        }
        List<Integer> cycle = new ArrayList<>(List.of(start));
        for (int node = predecessor[start]; node != start; node = predecessor[node]) {
            cycle.add(node);
        }
        return cycle;
    }

    /** A breadth-first search in which junctions do not count as steps. */
    private List<Edge> shortestCycleThrough(int start) {
        Edge[] reachedBy = new Edge[outgoing.size()];
        Deque<Integer> queue = new ArrayDeque<>(List.of(start));
        while (reachedBy[start] == null) {
            int node = queue.remove();
            for (Edge edge : outgoing.get(node)) {
                if (reachedBy[edge.to()] == null) {
                    int from = node < transactions
                            ? node
                            : Objects.requireNonNull(reachedBy[node]).from();
                    reachedBy[edge.to()] = new Edge(from, edge.to(), edge.kind(), edge.key());
                    if (edge.to() < transactions) {
                        queue.addLast(edge.to());
                    } else {
                        queue.addFirst(edge.to());
                    }
                }
            }
        }
        List<Edge> cycle = new ArrayList<>();
        int node = start;
        do {
            cycle.add(reachedBy[node]);
            node = reachedBy[node].from();
        } while (node != start);
        Collections.reverse(cycle);
        return cycle;
    }
}
