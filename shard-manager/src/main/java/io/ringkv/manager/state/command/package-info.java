/** The commands of the manager's Raft log. Pure. */
@NullMarked
package io.ringkv.manager.state.command;

import org.jspecify.annotations.NullMarked;
