/** The driver of {@code scripts/bench}: its tables, their rounds, and the reports. */
package io.ringkv.bench.driver;
