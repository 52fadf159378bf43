/**
 * Storage for the records of a replica: a sorted on-disk map that can be discarded and rebuilt, and the marker of a
 * clean close. It is independent of Raft and treats records as opaque bytes.
 */
@NullMarked
package io.ringkv.server.storage;

import org.jspecify.annotations.NullMarked;
