/**
 * What a manager runs while it leads: it takes heartbeats, and drives the controllers of the packages beside this one.
 */
@NullMarked
package io.ringkv.manager.control.leader;

import org.jspecify.annotations.NullMarked;
