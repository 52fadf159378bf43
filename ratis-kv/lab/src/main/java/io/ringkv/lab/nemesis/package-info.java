/** Injects faults into a cluster of processes, following a schedule generated from a seed. */
package io.ringkv.lab.nemesis;
