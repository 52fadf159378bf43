/** The manager's Raft group: its state machine, and the adapters through which the rest of the manager uses it. */
@NullMarked
package io.ringkv.manager.raft;

import org.jspecify.annotations.NullMarked;
