/** The commands of the manager's log that change the manager group and its standbys. Pure. */
@NullMarked
package io.ringkv.manager.state.command.membership;

import org.jspecify.annotations.NullMarked;
