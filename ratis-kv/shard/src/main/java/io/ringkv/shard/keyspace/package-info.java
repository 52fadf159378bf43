/** Applies the operations of keyspace.proto. Pure: no clock, threads or IO. See docs/internals/keyspaces.md. */
@NullMarked
package io.ringkv.shard.keyspace;

import org.jspecify.annotations.NullMarked;
