/** Summaries of a cluster for the commands, the console and the manager. Pure; not API. */
@NullMarked
package io.ringkv.support.health;

import org.jspecify.annotations.NullMarked;
