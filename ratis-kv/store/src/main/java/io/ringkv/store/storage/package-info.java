/**
 * Storage for the records of a replica: sorted files that are written once, and the caches in front of them. It is
 * independent of Raft and treats records as opaque bytes.
 */
@NullMarked
package io.ringkv.store.storage;

import org.jspecify.annotations.NullMarked;
