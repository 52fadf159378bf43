/**
 * Snapshot files. They use RingKV's own fully checksummed format, so that durable state never depends on a library's
 * file format and the storage engine can be replaced. The format is specified in docs/internals/formats.md.
 */
@NullMarked
package io.ringkv.store.storage.snapshot;

import org.jspecify.annotations.NullMarked;
