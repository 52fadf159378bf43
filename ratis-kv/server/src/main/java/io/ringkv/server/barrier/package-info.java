/**
 * The read barrier: confirms a leader's term with a majority before it serves a linearizable read. The correctness
 * argument is in {@link io.ringkv.server.barrier.TermBarrier}.
 */
package io.ringkv.server.barrier;
