/** The workloads of the lab: streams of operations whose results can be checked. */
package io.ringkv.lab.workload;
