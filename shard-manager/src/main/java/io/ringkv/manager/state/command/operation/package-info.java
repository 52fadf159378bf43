/** The commands of the manager's log that start, advance and end operations. Pure. */
@NullMarked
package io.ringkv.manager.state.command.operation;

import org.jspecify.annotations.NullMarked;
