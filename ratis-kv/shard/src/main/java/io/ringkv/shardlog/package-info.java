/**
 * The binary format of a shard's log entries, which the batcher writes and the state machine reads. See
 * docs/internals/formats.md.
 *
 * <p>Pure: no clock, no randomness, no I/O. Entries must stay readable permanently, so nothing here may change its
 * meaning; golden entries in the tests guard that.
 */
@NullMarked
package io.ringkv.shardlog;

import org.jspecify.annotations.NullMarked;
