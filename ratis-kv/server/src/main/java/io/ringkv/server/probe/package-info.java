/**
 * Liveness probes between servers. Each server probes a few others over the read barrier's connections and reports the
 * results in its heartbeats, so the manager does not have to rely on its own links alone.
 */
@NullMarked
package io.ringkv.server.probe;

import org.jspecify.annotations.NullMarked;
