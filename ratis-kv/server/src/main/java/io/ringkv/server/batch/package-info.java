/**
 * Batches the writes of many clients into few, large Raft entries: one batcher for each shard that this server leads,
 * with one entry in flight.
 *
 * <p>An entry of its own costs about a hundred times as much CPU as an operation within an entry. The aim is therefore
 * to make entries as large as the callers' concurrency allows, without delaying a single caller.
 */
@NullMarked
package io.ringkv.server.batch;

import org.jspecify.annotations.NullMarked;
