/** Places the shards of a new cluster. Pure. */
@NullMarked
package io.ringkv.manager.placement.initial;

import org.jspecify.annotations.NullMarked;
