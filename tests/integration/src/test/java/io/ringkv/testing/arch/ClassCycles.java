package io.ringkv.testing.arch;

import com.google.common.graph.GraphBuilder;
import com.google.common.graph.Graphs;
import com.google.common.graph.MutableGraph;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the groups of source files that depend on each other in a cycle. A type may name its own subtypes, as a sealed
 * interface or a static factory does.
 */
final class ClassCycles {
    private ClassCycles() {}

    /**
     * The sorted simple names in each group.
     *
     * @param isFrozen the classes whose dependencies do not count, because released programs rely on them
     */
    static Set<List<String>> in(JavaClasses classes, Predicate<JavaClass> isFrozen) {
        MutableGraph<JavaClass> uses = GraphBuilder.directed().build();
        for (JavaClass type : classes) {
            JavaClass from = outermost(type);
            for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
                JavaClass to = outermost(dependency.getTargetClass().getBaseComponentType());
                if (classes.contain(to.getName()) && !to.isAssignableTo(from.getName()) && !isFrozen.test(from)) {
                    uses.putEdge(from, to);
                }
            }
        }
        Map<JavaClass, Set<JavaClass>> reachable = new HashMap<>();
        uses.nodes().forEach(type -> reachable.put(type, Graphs.reachableNodes(uses, type)));
        return reachable.entrySet().stream()
                .map(each -> each.getValue().stream()
                        .filter(other -> reachable.getOrDefault(other, Set.of()).contains(each.getKey()))
                        .map(JavaClass::getSimpleName)
                        .sorted()
                        .toList())
                .filter(group -> group.size() > 1)
                .collect(Collectors.toSet());
    }

    private static JavaClass outermost(JavaClass type) {
        return type.getEnclosingClass().map(ClassCycles::outermost).orElse(type);
    }
}
