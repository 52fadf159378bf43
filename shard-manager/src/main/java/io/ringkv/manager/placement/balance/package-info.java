/** Rebalances replicas, leaders and data between servers. Pure. */
@NullMarked
package io.ringkv.manager.placement.balance;

import org.jspecify.annotations.NullMarked;
