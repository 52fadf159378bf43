package io.ringkv.testing.junit;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.RingKvClient;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.record.HistoryRecorder;
import java.lang.reflect.AnnotatedElement;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** What {@link RingKvTest} promises. Stateless: clusters live in JUnit's store of the context that they belong to. */
final class RingKvExtension implements ParameterResolver, BeforeEachCallback, AfterEachCallback {
    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(RingKvExtension.class);
    private static final Set<Class<?>> TYPES =
            Set.of(EmbeddedCluster.class, RingKvClient.class, BlockingRingKvClient.class, HistoryRecorder.class);

    /** A cluster and what was recorded of it. JUnit closes it with the context in whose store it is. */
    private record Session(EmbeddedCluster cluster, HistoryRecorder recorder) implements AutoCloseable {
        @Override
        public void close() {
            cluster.close();
        }
    }

    /** Where the annotation stands, and the context that owns the cluster. */
    private record Owner(RingKvTest test, ExtensionContext context) {
        /** Unlike its context's store, which shows what is in those of its parents, this is different for each owner. */
        String key() {
            return context.getUniqueId();
        }

        Session session() {
            return context.getStore(NAMESPACE).getOrComputeIfAbsent(key(), absent -> start(test), Session.class);
        }

        Optional<Session> running() {
            return Optional.ofNullable(context.getStore(NAMESPACE).get(key(), Session.class));
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return TYPES.contains(parameter.getParameter().getType());
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Session session = ownerOf(context)
                .orElseThrow(() -> new ParameterResolutionException("A cluster per method is for test methods and"
                        + " @BeforeEach; constructors and @BeforeAll can have one per class only."))
                .session();
        Class<?> type = parameter.getParameter().getType();
        if (type == EmbeddedCluster.class) {
            return session.cluster();
        }
        if (type == HistoryRecorder.class) {
            return session.recorder();
        }
        RingKvClient client = session.cluster().client();
        return type == RingKvClient.class ? client : client.blocking();
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        ownerOf(context)
                .flatMap(Owner::running)
                .ifPresent(session -> session.cluster().mend());
    }

    @Override
    public void afterEach(ExtensionContext context) {
        ownerOf(context)
                .flatMap(Owner::running)
                .map(Session::recorder)
                .ifPresent(HistoryRecorder::assertNewsLinearizable);
    }

    /** By the nearest annotation, from the method outwards; empty if it speaks of methods and there is none here. */
    private static Optional<Owner> ownerOf(ExtensionContext context) {
        for (Optional<ExtensionContext> next = Optional.of(context);
                next.isPresent();
                next = next.flatMap(ExtensionContext::getParent)) {
            ExtensionContext scope = next.get();
            Optional<AnnotatedElement> element = scope.getElement();
            Optional<RingKvTest> test = AnnotationSupport.findAnnotation(element, RingKvTest.class);
            if (test.isPresent()) {
                RingKvTest found = test.get();
                return found.perMethod()
                        ? context.getTestMethod().map(method -> new Owner(found, context))
                        : Optional.of(new Owner(found, scope));
            }
        }
        return Optional.empty();
    }

    private static Session start(RingKvTest test) {
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(test.servers())
                .withManagers(test.managers())
                .withShards(test.shards())
                .withReplicationFactor(test.replicationFactor());
        for (String setting : test.settings()) {
            String[] parts = setting.split("=", 2);
            if (parts.length != 2) {
                throw new ParameterResolutionException("@RingKvTest setting " + setting + " (expected: name=value)");
            }
            options = options.withServerSetting(parts[0].strip(), parts[1].strip());
        }
        return new Session(EmbeddedCluster.start(options), new HistoryRecorder());
    }
}
