/**
 * The failure detector for servers. Pure: time is supplied as ticks, so a detector that was itself paused does not
 * blame servers for the gap.
 */
@NullMarked
package io.ringkv.manager.liveness;

import org.jspecify.annotations.NullMarked;
