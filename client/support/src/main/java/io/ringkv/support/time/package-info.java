/** Periodic tasks, the time that a majority of members agrees on, and estimates of the time left. */
@NullMarked
package io.ringkv.support.time;

import org.jspecify.annotations.NullMarked;
