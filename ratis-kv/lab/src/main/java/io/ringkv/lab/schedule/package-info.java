/**
 * The kinds of fault, and schedules of them: generated from a seed, and shrunk after a violation. It injects nothing.
 */
@NullMarked
package io.ringkv.lab.schedule;

import org.jspecify.annotations.NullMarked;
