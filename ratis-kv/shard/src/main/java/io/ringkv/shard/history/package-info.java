/** A shard's change log and old versions. Pure. See docs/guide/watch.md. */
@NullMarked
package io.ringkv.shard.history;

import org.jspecify.annotations.NullMarked;
