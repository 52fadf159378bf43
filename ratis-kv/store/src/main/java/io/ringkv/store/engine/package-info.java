/**
 * The applied state of a replica: applies the log, serves concurrent reads, and writes and loads snapshots. Independent
 * of Raft.
 */
@NullMarked
package io.ringkv.store.engine;

import org.jspecify.annotations.NullMarked;
