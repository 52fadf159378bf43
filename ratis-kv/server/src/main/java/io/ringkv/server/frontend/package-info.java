/**
 * The client frontend of a KV server: the batch stream and the unary call of the {@code Kv} service.
 *
 * <p>Requests are validated again here, rejected early if they cannot succeed, and passed to the batcher (writes) or
 * the read barrier (reads). An ordinary request involves no thread hop, no future, and no copy of its bytes between the
 * transport and the log entry.
 */
@NullMarked
package io.ringkv.server.frontend;

import org.jspecify.annotations.NullMarked;
