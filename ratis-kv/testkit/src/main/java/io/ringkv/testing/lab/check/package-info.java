/** Checkers that decide whether a history satisfies the store's guarantees. Pure: no I/O, clocks or threads. */
package io.ringkv.testing.lab.check;
