/** Connects a shard's engine to Raft: the state machine, and restoring a replica from disk. */
@NullMarked
package io.ringkv.server.raft;

import org.jspecify.annotations.NullMarked;
