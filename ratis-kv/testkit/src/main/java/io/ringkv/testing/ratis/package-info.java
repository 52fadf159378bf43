/**
 * Faults on the links between Ratis servers in one JVM, for tests of Ratis itself and of the rules that keep RingKV
 * safe on top of it.
 */
package io.ringkv.testing.ratis;
