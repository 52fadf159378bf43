/**
 * Decides the next step of a mirror or a promotion, and what a command reports, from the recorded state of both sides.
 * Pure. See docs/internals/mirrors.md.
 */
@NullMarked
package io.ringkv.mirror.plan;

import org.jspecify.annotations.NullMarked;
