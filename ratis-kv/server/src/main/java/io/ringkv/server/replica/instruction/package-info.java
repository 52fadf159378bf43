/** Executes the manager's instructions: creating and deleting replicas, and changing voters and leaders. */
@NullMarked
package io.ringkv.server.replica.instruction;

import org.jspecify.annotations.NullMarked;
