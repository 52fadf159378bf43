/** Restores a backup into a cluster, and copies users between clusters. Not API. */
@NullMarked
package io.ringkv.support.restore;

import org.jspecify.annotations.NullMarked;
