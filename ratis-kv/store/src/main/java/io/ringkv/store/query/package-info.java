/** Reads of a shard's history and leases. Each is a bounded function of one view, without effects. */
@NullMarked
package io.ringkv.store.query;

import org.jspecify.annotations.NullMarked;
