/**
 * Request routing: the client's shard map, the presumed leader of each shard, and the code that keeps both up to date.
 *
 * <p>Used on the client's event loop only.
 */
@NullMarked
package io.ringkv.client.route;

import org.jspecify.annotations.NullMarked;
