package io.ringkv.lab.command;

import io.ringkv.cli.command.Console;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.text.TextEncoding;
import io.ringkv.lab.run.LoadOptions;
import io.ringkv.lab.run.RunPlan;
import io.ringkv.lab.schedule.Fault;
import io.ringkv.lab.schedule.FaultKind;
import io.ringkv.lab.schedule.Target;
import io.ringkv.lab.workload.WorkloadKind;
import io.ringkv.support.build.BuildVersion;
import io.ringkv.support.json.JsonTree;
import io.ringkv.support.json.JsonTreeReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The plan of a run as stored in {@code run.json}, with everything needed to replay it. Immutable.
 *
 * @param plan the load
 * @param servers number of servers of the temporary cluster; 0 for an existing cluster
 * @param endpoints of the cluster
 * @param cluster directory of the existing cluster that gets the faults; empty for a temporary cluster
 * @param schedule the faults
 * @param sabotage name of the deliberate bug in the servers or clients; empty if there is none
 * @param nodes whether the servers of the temporary cluster are nodes
 * @param archive whether a continuous backup runs beside the load
 */
record PlanDocument(
        RunPlan plan,
        int servers,
        String endpoints,
        String cluster,
        List<Fault> schedule,
        String sabotage,
        boolean nodes,
        boolean archive) {
    private static final String FILE = "run.json";

    PlanDocument {
        schedule = List.copyOf(schedule);
    }

    /** The same with other faults and another length, under a name of its own. */
    PlanDocument with(List<Fault> faults, Duration time) {
        RunPlan changed = new RunPlan(
                plan.workload(),
                plan.load(),
                time,
                plan.keys(),
                newName(plan.workload(), plan.load().seed()),
                plan.operationsMax());
        return new PlanDocument(changed, servers, endpoints, cluster, faults, sabotage, nodes, archive);
    }

    /** The same where the cluster is now. */
    PlanDocument at(String addresses) {
        return new PlanDocument(plan, servers, addresses, cluster, schedule, sabotage, nodes, archive);
    }

    void write(Path directory) throws IOException {
        Map<String, @Nullable Object> document = Console.document();
        document.put("workload", plan.workload().toString());
        document.put("nemesis", Fault.kindNames(schedule));
        document.put("schedule", schedule.stream().map(PlanDocument::describe).toList());
        document.put("servers", servers);
        document.put("layout", nodes ? "nodes" : "separate");
        document.put("sabotage", sabotage);
        document.put("archive", archive);
        document.put("seed", Long.toString(plan.load().seed()));
        document.put("timeMillis", plan.time().toMillis());
        document.put("callers", plan.load().callers());
        document.put("clients", plan.load().clients());
        document.put("ratePerSecond", plan.load().ratePerSecond());
        document.put("timeoutMillis", plan.load().timeout().toMillis());
        document.put("keys", plan.keys());
        document.put("operationsMax", plan.operationsMax());
        document.put("run", plan.name());
        document.put("endpoints", endpoints);
        document.put("cluster", cluster);
        document.put("version", BuildVersion.current());
        document.put("java", Runtime.version().toString());
        document.put("os", System.getProperty("os.name") + " " + System.getProperty("os.version"));
        document.put("processors", Runtime.getRuntime().availableProcessors());
        Files.writeString(directory.resolve(FILE), JsonTree.pretty(document) + "\n");
    }

    private static Map<String, Object> describe(Fault fault) {
        Map<String, Object> described = new LinkedHashMap<>();
        described.put("kind", fault.kind().toString());
        described.put("variant", fault.variant());
        described.put("target", fault.target().toString());
        described.put("choice", fault.choice());
        described.put("fromMillis", fault.fromMillis());
        described.put("toMillis", fault.toMillis());
        return described;
    }

    /**
     * Reads the plan of a run that was made.
     *
     * @param name for the run that is to come
     * @throws RingKvException NOT_FOUND if the directory holds no run, INPUT_MALFORMED if what it holds makes no sense
     */
    static PlanDocument read(Path directory, String name) throws IOException {
        Path file = directory.resolve(FILE);
        try {
            if (JsonTreeReader.read(TextEncoding.decode(Files.readAllBytes(file))) instanceof Map<?, ?> map) {
                return of(map, name);
            }
            throw new IOException("the JSON value is not an object");
        } catch (NoSuchFileException e) {
            throw new RingKvException(ErrorCode.NOT_FOUND, "There is no run in " + directory + ": it has no " + FILE);
        } catch (IOException | IllegalArgumentException | ArithmeticException e) {
            throw new RingKvException(ErrorCode.INPUT_MALFORMED, file + " is not the plan of a run", e);
        }
    }

    private static PlanDocument of(Map<?, ?> map, String name) {
        LoadOptions load = new LoadOptions(
                number(map, "callers"),
                number(map, "clients"),
                Double.parseDouble(String.valueOf(map.get("ratePerSecond"))),
                Duration.ofMillis(number(map, "timeoutMillis")),
                Long.parseLong(text(map, "seed")));
        RunPlan plan = new RunPlan(
                WorkloadKind.valueOf(text(map, "workload").toUpperCase(Locale.ROOT)),
                load,
                Duration.ofMillis(number(map, "timeMillis")),
                number(map, "keys"),
                name,
                number(map, "operationsMax"));
        List<Fault> schedule = new ArrayList<>();
        for (Object fault : value(map, "schedule", List.class)) {
            if (!(fault instanceof Map<?, ?> fields)) {
                throw new IllegalArgumentException("a fault is not a JSON object");
            }
            schedule.add(fault(fields));
        }
        // Runs of earlier releases have none.
        String sabotage = map.get("sabotage") instanceof String known ? known : "";
        String cluster = map.get("cluster") instanceof String known ? known : "";
        return new PlanDocument(
                plan,
                number(map, "servers"),
                text(map, "endpoints"),
                cluster,
                schedule,
                sabotage,
                "nodes".equals(map.get("layout")),
                map.get("archive") instanceof Boolean archive && archive);
    }

    private static Fault fault(Map<?, ?> map) {
        FaultKind kind = FaultKind.named(text(map, "kind"));
        if (kind == null) {
            throw new IllegalArgumentException("unknown fault " + map.get("kind"));
        }
        return new Fault(
                kind,
                text(map, "variant"),
                Target.valueOf(text(map, "target").toUpperCase(Locale.ROOT).replace('-', '_')),
                number(map, "choice"),
                number(map, "fromMillis"),
                number(map, "toMillis"));
    }

    private static int number(Map<?, ?> map, String name) {
        return Math.toIntExact(value(map, name, Long.class));
    }

    private static String text(Map<?, ?> map, String name) {
        return value(map, name, String.class);
    }

    private static <T> T value(Map<?, ?> map, String name, Class<T> type) {
        Object value = map.get(name);
        if (value == null || !type.isInstance(value)) {
            throw new IllegalArgumentException("it has no " + name);
        }
        return type.cast(value);
    }

    /** A name for a run. Each has keys of its own, so that it may assume to find nothing. */
    static String newName(WorkloadKind workload, long seed) {
        return workload + "." + seed + "." + Long.toString(System.currentTimeMillis(), 36);
    }
}
