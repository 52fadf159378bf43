/** etcd's snapshot files, which are bbolt databases. The classes block, and none is thread-safe. */
@NullMarked
package io.ringkv.etcd.snapshot;

import org.jspecify.annotations.NullMarked;
