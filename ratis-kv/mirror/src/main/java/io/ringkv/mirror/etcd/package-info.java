/** Reads a running etcd, or a snapshot file of one, as the source of an import or a mirror. */
@NullMarked
package io.ringkv.mirror.etcd;

import org.jspecify.annotations.NullMarked;
