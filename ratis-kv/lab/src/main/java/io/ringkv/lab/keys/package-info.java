/** The keys and values that workloads use. */
package io.ringkv.lab.keys;
