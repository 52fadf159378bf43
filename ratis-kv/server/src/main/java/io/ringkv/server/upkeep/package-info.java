/**
 * What a shard's leader proposes by itself: it finishes transactions, expires keys and leases, trims history and ends
 * holds. Timers decide only when to propose. The state machine checks every condition again, so a late or repeated
 * proposal is harmless.
 */
@NullMarked
package io.ringkv.server.upkeep;

import org.jspecify.annotations.NullMarked;
