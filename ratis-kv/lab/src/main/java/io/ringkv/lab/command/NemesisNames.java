package io.ringkv.lab.command;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.nemesis.ProcessCluster;
import io.ringkv.lab.schedule.Capability;
import io.ringkv.lab.schedule.FaultKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Parses {@code --nemesis} and drops the faults that are not possible. Threading: stateless. */
final class NemesisNames {
    private NemesisNames() {}

    /**
     * Returns the named kinds that this machine supports, and reports the others.
     *
     * @throws RingKvException INVALID_ARGUMENT if a name is unknown, or none of the named kinds is supported
     */
    static List<FaultKind> possible(List<String> names, Map<String, String> environment, RunPrinter printer)
            throws IOException, InterruptedException {
        Set<FaultKind> named = kinds(names);
        return without(obstacles(named, environment), named, printer);
    }

    /**
     * Returns the named kinds that are possible on an existing cluster.
     *
     * @param isDispensable whether the cluster may lose data and servers
     * @throws RingKvException SAFETY_REFUSED if all named kinds are destructive and the cluster is not dispensable;
     *     INVALID_ARGUMENT as for {@link #possible}
     */
    static List<FaultKind> possibleOn(
            ClusterDirectory cluster, boolean isDispensable, List<String> names, RunPrinter printer) {
        Set<FaultKind> named = kinds(names);
        Set<FaultKind> destructive = EnumSet.noneOf(FaultKind.class);
        named.stream().filter(kind -> !isDispensable && !kind.isReversible()).forEach(destructive::add);
        if (!destructive.isEmpty()) {
            named.removeAll(destructive);
            String said = list(destructive)
                    + " may destroy data or remove servers of a running cluster, or add shards for good; pass --yes to allow this";
            if (named.isEmpty()) {
                throw new RingKvException(ErrorCode.SAFETY_REFUSED, said);
            }
            printer.say("skipped: " + said);
        }
        Map<Capability, String> obstacles = new EnumMap<>(Capability.class);
        Set<Capability> capabilities = cluster.capabilities();
        named.forEach(kind -> kind.need()
                .filter(need -> !capabilities.contains(need))
                .ifPresent(need -> obstacles.put(need, "the cluster was created without " + need.flag())));
        return without(obstacles, named, printer);
    }

    /** Returns the names of the kinds, comma-separated. */
    static String list(Collection<FaultKind> kinds) {
        return kinds.stream().map(FaultKind::toString).collect(Collectors.joining(", "));
    }

    private static List<FaultKind> without(
            Map<Capability, String> obstacles, Set<FaultKind> named, RunPrinter printer) {
        List<FaultKind> possible = named.stream()
                .filter(kind ->
                        kind.need().map(need -> !obstacles.containsKey(need)).orElse(true))
                .toList();
        obstacles.forEach((capability, obstacle) -> {
            String out = named.stream()
                    .filter(kind -> kind.need().filter(capability::equals).isPresent())
                    .map(FaultKind::toString)
                    .collect(Collectors.joining(", "));
            if (possible.isEmpty()) {
                throw new RingKvException(ErrorCode.INVALID_ARGUMENT, out + " is not possible here: " + obstacle);
            }
            printer.say("skipped: " + out + ", because " + obstacle);
        });
        return possible;
    }

    /**
     * The kinds that are named, possible or not.
     *
     * @throws RingKvException INVALID_ARGUMENT if a name is unknown
     */
    static Set<FaultKind> kinds(List<String> names) {
        Set<FaultKind> kinds = EnumSet.noneOf(FaultKind.class);
        for (String name : names) {
            FaultKind kind = FaultKind.named(name);
            if (kind != null) {
                kinds.add(kind);
            } else if (name.equals(FaultKind.ALL)) {
                kinds.addAll(EnumSet.allOf(FaultKind.class));
            } else if (!name.equals("none")) {
                throw new RingKvException(
                        ErrorCode.INVALID_ARGUMENT,
                        "There is no nemesis '" + name + "'; expected one of: none, all, "
                                + Stream.of(FaultKind.values())
                                        .map(FaultKind::toString)
                                        .collect(Collectors.joining(", ")));
            }
        }
        return kinds;
    }

    private static Map<Capability, String> obstacles(Set<FaultKind> kinds, Map<String, String> environment)
            throws IOException, InterruptedException {
        Map<Capability, String> obstacles = new EnumMap<>(Capability.class);
        Set<Capability> needed = EnumSet.noneOf(Capability.class);
        kinds.forEach(kind -> kind.need().ifPresent(needed::add));
        if (!needed.isEmpty()) {
            Path script = TemporaryCluster.script(environment);
            for (Capability capability : needed) {
                String obstacle = ProcessCluster.obstacle(script, capability);
                if (!obstacle.isEmpty()) {
                    obstacles.put(capability, obstacle);
                }
            }
        }
        return obstacles;
    }
}
