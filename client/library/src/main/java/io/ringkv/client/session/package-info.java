/**
 * Sessions for exactly-once writes: one per shard, with its sequence numbers, its floor and its writes in doubt. See
 * "Exactly once" in docs/internals/architecture.md.
 *
 * <p>Plain state without threads or connections; used only on the client's event loop.
 */
@NullMarked
package io.ringkv.client.session;

import org.jspecify.annotations.NullMarked;
