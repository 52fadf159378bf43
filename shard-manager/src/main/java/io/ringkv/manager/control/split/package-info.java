/** Decides when shards are split, and creates their children. See docs/internals/splitting.md. */
@NullMarked
package io.ringkv.manager.control.split;

import org.jspecify.annotations.NullMarked;
