/** Commands that show the state of the cluster, or wait for a state. */
package io.ringkv.cli.status;
