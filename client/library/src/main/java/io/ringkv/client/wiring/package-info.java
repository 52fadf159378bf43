/** Assembles a client from its components and provides its clock, its random numbers and its thread. */
@NullMarked
package io.ringkv.client.wiring;

import org.jspecify.annotations.NullMarked;
