/**
 * The shard map, its records and diffs between maps: what a client needs to find the server for a key.
 *
 * <p>Immutable values without a clock or I/O. The manager publishes maps. Servers and clients keep copies, which may be
 * out of date and which they update record by record from replies. Safety does not depend on the map: the shard checks
 * again that it owns a key when it applies the request.
 */
@NullMarked
package io.ringkv.common.shardmap;

import org.jspecify.annotations.NullMarked;
