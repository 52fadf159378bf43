/**
 * Repairs a damaged store. If records are lost for good, it makes a working shard of the rest, and names the keys that
 * may be affected.
 */
@NullMarked
package io.ringkv.store.salvage;

import org.jspecify.annotations.NullMarked;
