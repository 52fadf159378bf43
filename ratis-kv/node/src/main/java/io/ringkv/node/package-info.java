/** Runs a server and a manager as one node: its settings, its own address, and the restore of a backup at its start. */
package io.ringkv.node;
