/** Runs complete clusters in one JVM. */
package io.ringkv.testing.cluster;
