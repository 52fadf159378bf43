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

/**
 * The JUnit extension behind {@link RingKvTest}. Stateless: each cluster is kept in the JUnit store of the context that
 * owns it.
 */
final class RingKvExtension implements ParameterResolver, BeforeEachCallback, AfterEachCallback {
    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(RingKvExtension.class);
    private static final Set<Class<?>> TYPES =
            Set.of(EmbeddedCluster.class, RingKvClient.class, BlockingRingKvClient.class, HistoryRecorder.class);

    /** A cluster and its recorder. JUnit closes it together with the context that stores it. */
    private static final class Session implements AutoCloseable {
        private final EmbeddedCluster cluster;
        private final HistoryRecorder recorder;

        Session(EmbeddedCluster cluster, HistoryRecorder recorder) {
            this.cluster = cluster;
            this.recorder = recorder;
        }

        EmbeddedCluster cluster() {
            return cluster;
        }

        HistoryRecorder recorder() {
            return recorder;
        }

        @Override
        public void close() {
            cluster.close();
        }
    }

    /** The annotation that applies, and the context that owns the cluster. */
    private record Owner(RingKvTest test, ExtensionContext context) {
        /** A key that is unique per owner, because a context's store also exposes the entries of its parents. */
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
                .orElseThrow(() -> new ParameterResolutionException(
                        "With perMethod = true, only test methods and @BeforeEach methods can take cluster "
                                + "parameters. Constructors and @BeforeAll methods need a cluster per class."))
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
                .ifPresent(session -> session.cluster().restoreAll());
    }

    @Override
    public void afterEach(ExtensionContext context) {
        ownerOf(context)
                .flatMap(Owner::running)
                .map(Session::recorder)
                .ifPresent(HistoryRecorder::assertNewOperationsLinearizable);
    }

    /**
     * Finds the owner by the nearest annotation, from the method outwards. Empty if the annotation is per method and
     * the context has no test method.
     */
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
        EmbeddedClusterOptions layout = test.nodes() > 0
                ? EmbeddedClusterOptions.ofNodes(test.nodes())
                : EmbeddedClusterOptions.ofServers(test.servers()).withManagers(test.managers());
        EmbeddedClusterOptions options =
                layout.withShards(test.shards()).withReplicationFactor(test.replicationFactor());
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
