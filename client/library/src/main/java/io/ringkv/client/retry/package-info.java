/**
 * Decides when and where to retry, and which error to report. Pure functions without a clock, randomness or I/O.
 *
 * <p>Invariants (see "Exactly once" in docs/internals/architecture.md): a write is reported as not applied only if
 * every attempt certainly had no effect, or the shard confirmed it through its log. A write in doubt is retried with
 * the same session and sequence number, or resolved, and is never sent as a new write. Retries never extend a request's
 * timeout.
 */
@NullMarked
package io.ringkv.client.retry;

import org.jspecify.annotations.NullMarked;
