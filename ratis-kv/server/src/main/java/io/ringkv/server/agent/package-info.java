/**
 * The server's connection to the shard manager: registration, heartbeats, instructions and shard map updates. None of
 * it is on the data path: without a manager, a server keeps serving with what it knows.
 */
@NullMarked
package io.ringkv.server.agent;

import org.jspecify.annotations.NullMarked;
