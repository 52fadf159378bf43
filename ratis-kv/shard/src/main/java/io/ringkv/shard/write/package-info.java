/**
 * Writes of keys, and the changes of an entry, through which all operations keep the indexes and the history in step.
 * Pure.
 */
@NullMarked
package io.ringkv.shard.write;

import org.jspecify.annotations.NullMarked;
