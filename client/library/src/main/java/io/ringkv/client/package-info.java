/**
 * The RingKV client library: {@link io.ringkv.client.RingKvClient} is asynchronous, and
 * {@link io.ringkv.client.BlockingRingKvClient} is its blocking view.
 *
 * <p>This package is public API. Its sub-packages are internal and may change.
 *
 * <p>Two methods expose generated messages of {@code io.ringkv.rpc}. {@link io.ringkv.rpc.ClusterStatus}, the result of
 * {@code status()}, is stable, including its nested messages: fields may be added, but none is removed or changes its
 * meaning. The messages of {@link io.ringkv.client.ClusterAdmin} exist for the administrative commands and may change
 * in any release.
 */
@NullMarked
package io.ringkv.client;

import org.jspecify.annotations.NullMarked;
