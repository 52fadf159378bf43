/** Says which keys, ranges and leases each operation uses. Pure. */
@NullMarked
package io.ringkv.shard.keys;

import org.jspecify.annotations.NullMarked;
