/** Simulates the planner to estimate the steps, cost and duration of a change. Pure. */
@NullMarked
package io.ringkv.manager.placement.plan;

import org.jspecify.annotations.NullMarked;
