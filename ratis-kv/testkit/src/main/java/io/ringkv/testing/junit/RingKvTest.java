package io.ringkv.testing.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Provides JUnit tests with a cluster in this JVM. On a class, all its tests share one cluster, including nested tests;
 * partitions are healed and stopped members restarted before each test. On a {@code @Test} method, that test gets its
 * own cluster.
 *
 * <p>Tests, constructors and lifecycle methods such as {@code @BeforeEach} can declare these parameters:
 *
 * <ul>
 *   <li>{@link io.ringkv.testing.cluster.EmbeddedCluster}: the cluster, to inject faults and query its state;
 *   <li>{@link io.ringkv.client.RingKvClient} or {@link io.ringkv.client.BlockingRingKvClient}: a connected client,
 *       which is closed with the cluster;
 *   <li>{@link io.ringkv.testing.record.HistoryRecorder}: records the operations of clients. A test fails if its
 *       operations, together with those of earlier tests on the same keys, are not linearizable.
 * </ul>
 *
 * <p>The cluster starts when the first parameter is resolved. Needs JUnit 5.13 or newer.
 */
@Documented
@Inherited
@Target({ElementType.TYPE, ElementType.METHOD, ElementType.ANNOTATION_TYPE})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(RingKvExtension.class)
public @interface RingKvTest {
    /** Number of nodes, named n1, n2, ... Unless it is 0, they take the place of the separate servers and managers. */
    int nodes() default 0;

    /** Number of servers, named s1, s2, ... */
    int servers() default 3;

    /** Number of managers, named m1, m2, ...: 1, 3 or 5. */
    int managers() default 3;

    /** Number of shards; 0 means two per server. */
    int shards() default 0;

    /** Replicas per shard; 0 means three, or the number of servers if that is smaller. */
    int replicationFactor() default 0;

    /** Additional settings for all servers, each as {@code name=value}. */
    String[] settings() default {};

    /** On a class: whether each test method gets its own cluster. */
    boolean perMethod() default false;
}
