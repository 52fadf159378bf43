package io.ringkv.lab.command;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.nemesis.Capability;
import io.ringkv.lab.nemesis.FaultKind;
import io.ringkv.lab.nemesis.ProcessCluster;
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

/** Understands what {@code --nemesis} says. Threading: stateless. */
final class NemesisNames {
    private NemesisNames() {}

    /**
     * The kinds that are named and possible here; those that are not are told.
     *
     * @throws RingKvException INVALID_ARGUMENT for a name that there is not, or if nothing of what is named is possible
     */
    static List<FaultKind> possible(List<String> names, Map<String, String> environment, RunPrinter talk)
            throws IOException, InterruptedException {
        Set<FaultKind> named = kinds(names);
        return without(obstacles(named, environment), named, talk);
    }

    /**
     * The kinds that are named and possible on a running cluster.
     *
     * @param isDispensable whether the cluster may lose data and servers
     * @throws RingKvException SAFETY_REFUSED if all that is named may cost data or servers, and they are not dispensable;
     *     also as above
     */
    static List<FaultKind> possibleOn(
            ClusterDirectory cluster, boolean isDispensable, List<String> names, RunPrinter talk) {
        Set<FaultKind> named = kinds(names);
        Set<FaultKind> harmful = EnumSet.noneOf(FaultKind.class);
        named.stream().filter(kind -> !isDispensable && !kind.isHarmless()).forEach(harmful::add);
        if (!harmful.isEmpty()) {
            named.removeAll(harmful);
            String said = list(harmful) + " may cost a running cluster data or servers: --yes if it is dispensable";
            if (named.isEmpty()) {
                throw new RingKvException(ErrorCode.SAFETY_REFUSED, said);
            }
            talk.say("left out: " + said);
        }
        Map<Capability, String> obstacles = new EnumMap<>(Capability.class);
        Set<Capability> abilities = cluster.abilities();
        named.forEach(kind -> kind.need()
                .filter(need -> !abilities.contains(need))
                .ifPresent(need -> obstacles.put(need, "the cluster was made without " + need.flag())));
        return without(obstacles, named, talk);
    }

    /** Names of kinds for people. */
    static String list(Collection<FaultKind> kinds) {
        return kinds.stream().map(FaultKind::toString).collect(Collectors.joining(", "));
    }

    private static List<FaultKind> without(Map<Capability, String> obstacles, Set<FaultKind> named, RunPrinter talk) {
        List<FaultKind> possible = named.stream()
                .filter(kind ->
                        kind.need().map(need -> !obstacles.containsKey(need)).orElse(true))
                .toList();
        obstacles.forEach((ability, obstacle) -> {
            String out = named.stream()
                    .filter(kind -> kind.need().filter(ability::equals).isPresent())
                    .map(FaultKind::toString)
                    .collect(Collectors.joining(", "));
            if (possible.isEmpty()) {
                throw new RingKvException(ErrorCode.INVALID_ARGUMENT, out + " is not possible here: " + obstacle);
            }
            talk.say("left out: " + out + ", because " + obstacle);
        });
        return possible;
    }

    /**
     * The kinds that are named, possible or not.
     *
     * @throws RingKvException INVALID_ARGUMENT for a name that there is not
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
                        "There is no nemesis '" + name + "'; there are none, all, "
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
            for (Capability ability : needed) {
                String obstacle = ProcessCluster.obstacle(script, ability);
                if (!obstacle.isEmpty()) {
                    obstacles.put(ability, obstacle);
                }
            }
        }
        return obstacles;
    }
}
