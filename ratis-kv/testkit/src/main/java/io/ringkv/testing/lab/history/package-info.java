/** The data model of a history: client operations and faults on one clock. Pure: no I/O, clocks or threads. */
package io.ringkv.testing.lab.history;
