/** The parent's side of a split, and the child's first state. Pure. See docs/internals/splitting.md. */
@NullMarked
package io.ringkv.shard.split;

import org.jspecify.annotations.NullMarked;
