/** Follows an etcd or the keyspaces of another cluster, and promotes the mirrors. See docs/internals/mirrors.md. */
@NullMarked
package io.ringkv.mirror;

import org.jspecify.annotations.NullMarked;
