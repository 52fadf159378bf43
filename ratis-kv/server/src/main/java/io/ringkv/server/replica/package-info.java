/** Hosts the replicas of a server: opens, supervises and closes them, and decides how they recover after a restart. */
@NullMarked
package io.ringkv.server.replica;

import org.jspecify.annotations.NullMarked;
