/** TTLs and leases in a shard's state. Pure. See docs/guide/leases.md. */
@NullMarked
package io.ringkv.shard.expiry;

import org.jspecify.annotations.NullMarked;
