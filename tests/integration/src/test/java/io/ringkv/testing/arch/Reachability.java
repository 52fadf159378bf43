package io.ringkv.testing.arch;

import com.google.common.graph.Traverser;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Reports the source files to which no chain of dependencies leads from some roots. */
final class Reachability extends ArchCondition<JavaClass> {
    private final Predicate<JavaClass> mustBeReached;
    private final Predicate<JavaClass> isRoot;
    private final Set<JavaClass> reached = new HashSet<>();

    Reachability(String description, Predicate<JavaClass> mustBeReached, Predicate<JavaClass> isRoot) {
        super(description);
        this.mustBeReached = mustBeReached;
        this.isRoot = isRoot;
    }

    @Override
    public void init(Collection<JavaClass> classes) {
        Set<JavaClass> known = new HashSet<>(classes);
        reached.clear();
        Traverser.<JavaClass>forGraph(type -> known.contains(type) ? usedBy(type) : List.of())
                .breadthFirst(classes.stream().filter(isRoot).toList())
                .forEach(reached::add);
    }

    private static List<JavaClass> usedBy(JavaClass type) {
        return Stream.concat(
                        type.getEnclosingClass().stream(),
                        type.getDirectDependenciesFromSelf().stream()
                                .map(each -> each.getTargetClass().getBaseComponentType()))
                .toList();
    }

    /** The compiler copies constants to their users, so class files do not show who uses them. */
    private static boolean hasOnlyConstants(JavaClass type) {
        return type.getMethods().isEmpty()
                && type.getConstructors().stream()
                        .allMatch(each -> each.getModifiers().contains(JavaModifier.PRIVATE));
    }

    @Override
    public void check(JavaClass type, ConditionEvents events) {
        if (type.isTopLevelClass() && !hasOnlyConstants(type) && mustBeReached.test(type) && !reached.contains(type)) {
            events.add(SimpleConditionEvent.violated(type, type.getName() + " is not reached"));
        }
    }
}
