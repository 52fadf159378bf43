/**
 * Runs the membership of the manager group: the leader's handling of membership changes, and the heartbeats of
 * followers and standbys. The rules are in {@code roster}.
 */
@NullMarked
package io.ringkv.manager.membership;

import org.jspecify.annotations.NullMarked;
