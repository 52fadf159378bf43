/** Reaches the keyspaces and users of a whole cluster, so that a part which does not answer delays no other mirror. */
@NullMarked
package io.ringkv.mirror.cluster;

import org.jspecify.annotations.NullMarked;
