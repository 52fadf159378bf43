/** The commands of the manager's log that change the state of a server. Pure. */
@NullMarked
package io.ringkv.manager.state.command.server;

import org.jspecify.annotations.NullMarked;
