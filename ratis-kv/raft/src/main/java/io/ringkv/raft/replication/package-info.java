/**
 * Replicates the logs of all groups over one gRPC stream per pair of servers, without a thread per follower and group.
 *
 * <p>The stream carries only the steady state: a follower that is up to date, in a term whose leader it already knows.
 * Everything else (votes, snapshots, catching up, conflicting logs, large entries) uses Ratis' own transport, to which
 * a follower falls back at the first failure. Requests pass Ratis' own follower code, and Ratis decides what is
 * committed.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A leader's match index for a follower rises only on an acknowledgement from that follower, for entries of the
 *       leader's own term that the follower has fsynced.
 *   <li>For each follower, either Ratis' appender or the stream sends entries, never both.
 *   <li>Every rule of {@link io.ringkv.raft.workaround.RaftRpcInterceptor} applies to streamed requests.
 * </ul>
 */
@NullMarked
package io.ringkv.raft.replication;

import org.jspecify.annotations.NullMarked;
