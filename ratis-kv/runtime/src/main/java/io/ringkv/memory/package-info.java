/** The memory budget of a process, and the pools that enforce its shares. Pure. */
@NullMarked
package io.ringkv.memory;

import org.jspecify.annotations.NullMarked;
