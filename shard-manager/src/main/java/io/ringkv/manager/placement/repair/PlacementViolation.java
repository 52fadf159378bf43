package io.ringkv.manager.placement.repair;

import io.ringkv.manager.placement.Layout;

/**
 * A violation of the placement rules, before a repair has been chosen.
 *
 * @param kind what
 * @param spare how many more voters the shard could lose before it stops serving, negative if it has; 0 for a server
 * @param shard number of the shard, or {@link Layout#NONE}
 * @param server number of the server, or {@link Layout#NONE}
 */
record PlacementViolation(FindingKind kind, int spare, int shard, int server) {}
