/** Runs a continuous backup beside the load of a run, and checks its archive. */
package io.ringkv.lab.archive;
