/** The programs that {@code scripts/bench} runs: a load generator for RingKV and its peers, and the YCSB binding. */
package io.ringkv.bench;
