/** Tracks the health of servers and replicas from their heartbeats. None of this state is replicated. */
@NullMarked
package io.ringkv.manager.control.health;

import org.jspecify.annotations.NullMarked;
