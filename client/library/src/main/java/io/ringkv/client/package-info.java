/**
 * The RingKV client library: {@link io.ringkv.client.RingKvClient} with futures, and
 * {@link io.ringkv.client.BlockingRingKvClient} for code that waits.
 *
 * <p>This package is the public interface. The packages below it are how it works, and may change.
 *
 * <p>Two methods show generated messages of {@code io.ringkv.rpc}. {@link io.ringkv.rpc.ClusterStatus}, the answer of {@code
 * status()}, is stable with all that it holds: fields may be added, but none changes its meaning or goes away. The messages of
 * {@link io.ringkv.client.ClusterAdmin} are made for the commands of operators and may change with any release.
 */
@NullMarked
package io.ringkv.client;

import org.jspecify.annotations.NullMarked;
