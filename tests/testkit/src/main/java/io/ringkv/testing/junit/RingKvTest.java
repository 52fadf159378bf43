package io.ringkv.testing.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives tests a cluster in this JVM. On a class: one for all its tests, nested ones too; what a test has broken is mended before
 * the next. On a method, which has its {@code @Test} besides: one for this test alone.
 *
 * <p>Tests, constructors and methods such as {@code @BeforeEach} get it as parameters:
 *
 * <ul>
 *   <li>{@link io.ringkv.testing.cluster.EmbeddedCluster}: the cluster, to be harmed and asked;
 *   <li>{@link io.ringkv.client.RingKvClient} or {@link io.ringkv.client.BlockingRingKvClient}: a connected client, which ends
 *       with the cluster;
 *   <li>{@link io.ringkv.testing.record.HistoryRecorder}: records clients; what a test has recorded is checked after it,
 *       together with what those before did to the same keys, and fails it if that was not linearizable.
 * </ul>
 *
 * <p>The cluster starts when the first parameter is asked for. Needs JUnit 5.13 or newer.
 */
@Documented
@Inherited
@Target({ElementType.TYPE, ElementType.METHOD, ElementType.ANNOTATION_TYPE})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(RingKvExtension.class)
public @interface RingKvTest {
    /** Number of servers, called s1, s2, ... */
    int servers() default 3;

    /** Number of managers, called m1, m2, ...: 1, 3 or 5. */
    int managers() default 3;

    /** Number of shards; 0 = two per server. */
    int shards() default 0;

    /** Replicas of each shard; 0 = three, or as many as there are servers. */
    int replicationFactor() default 0;

    /** Further settings of all servers, each as {@code name=value}. */
    String[] settings() default {};

    /** On a class: each test method gets a cluster of its own. */
    boolean perMethod() default false;
}
