/** Applies a log entry: checks its sessions, and hands each operation to the package that implements it. Pure. */
@NullMarked
package io.ringkv.shard.apply;

import org.jspecify.annotations.NullMarked;
