/**
 * Converts the parts of the replicated state to and from the protobuf messages of commands, events and snapshots. Pure.
 */
@NullMarked
package io.ringkv.manager.state.message;

import org.jspecify.annotations.NullMarked;
