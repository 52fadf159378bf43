/**
 * The load generator of {@code scripts/bench}, with its clients for RingKV and the other stores, and the YCSB binding.
 */
package io.ringkv.bench;
