package io.ringkv.testing.arch;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Finds services that are declared as records, by four signs in their instance methods: they return a future, log, use
 * the files at a path that the record holds, or call a {@code void} method of one of its components.
 */
final class RecordsAreValues extends ArchCondition<JavaClass> {
    RecordsAreValues() {
        super("have no side effects");
    }

    @Override
    public void check(JavaClass record, ConditionEvents events) {
        Set<JavaClass> components = record.getFields().stream()
                .filter(field -> !field.getModifiers().contains(JavaModifier.STATIC))
                .map(field -> field.getRawType())
                .collect(Collectors.toSet());
        for (JavaMethod method : record.getMethods()) {
            if (method.getModifiers().contains(JavaModifier.STATIC)) {
                continue;
            }
            if (method.getRawReturnType().isAssignableTo(CompletionStage.class)
                    && record.tryGetField(method.getName()).isEmpty()) {
                events.add(SimpleConditionEvent.violated(method, method.getFullName() + " returns a future"));
            }
            method.getMethodCallsFromSelf().stream()
                    .filter(call -> hasSideEffect(call, components))
                    .forEach(call -> events.add(SimpleConditionEvent.violated(call, call.getDescription())));
        }
    }

    private static boolean hasSideEffect(JavaMethodCall call, Set<JavaClass> components) {
        JavaClass owner = call.getTargetOwner();
        if (owner.isEquivalentTo(Files.class)) {
            return components.stream().anyMatch(type -> type.isEquivalentTo(Path.class));
        }
        // A record's void methods only check or print, and so do those of the JDK's collections, such as forEach.
        return owner.getName().equals("org.slf4j.Logger")
                || (components.contains(owner)
                        && owner.getPackageName().startsWith("io.ringkv")
                        && !owner.isRecord()
                        && call.getTarget().getRawReturnType().isEquivalentTo(void.class));
    }
}
