/**
 * The planner, which proposes repairs and rebalancing, and its simulation, which estimates the steps, cost and duration
 * of a change. Pure.
 */
@NullMarked
package io.ringkv.manager.placement.plan;

import org.jspecify.annotations.NullMarked;
