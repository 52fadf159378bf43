/**
 * The commands that start a process, and the provider that adds them, the benchmarks and the lab to the command line.
 */
package io.ringkv.app;
