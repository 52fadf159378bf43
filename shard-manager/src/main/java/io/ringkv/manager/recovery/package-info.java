/**
 * Rebuilds a manager group that has lost its majority, as a new Raft group with one member. See
 * docs/operate/disaster-recovery.md.
 *
 * <p>Invariants:
 *
 * <ol>
 *   <li>The servers are fenced before their ledgers are read for the new state, and before that state can be used.
 *   <li>The new manager term, ring epoch, replica epochs and operation numbers are above all that the old group has
 *       used, including those that no surviving process knows ({@link io.ringkv.manager.state.Generations}).
 *   <li>Shards and voters come from the servers, never from a survivor's log while a server knows them. A change of
 *       voters that was in progress is settled by a fence in the shard's own log.
 *   <li>No shard gets a new Raft group, and no voter that may have had a replica is told to create an empty one.
 *   <li>The new state holds no deletions. A replica is deleted only under the usual rule: a ready leader reports a
 *       committed configuration that equals the published voters and excludes it.
 *   <li>The new group has a new group id and new member ids, so an old member can neither vote in it nor append to it.
 * </ol>
 */
@NullMarked
package io.ringkv.manager.recovery;

import org.jspecify.annotations.NullMarked;
