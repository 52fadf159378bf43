/** Runs a workload against a cluster, records it, and counts. */
package io.ringkv.lab.run;
