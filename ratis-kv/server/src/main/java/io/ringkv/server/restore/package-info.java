/** Receives the records of a restore outside the Raft log, and builds tables from them. */
@NullMarked
package io.ringkv.server.restore;

import org.jspecify.annotations.NullMarked;
