/** Returns the disk space of deleted and overwritten data, in the background and on request. */
@NullMarked
package io.ringkv.server.compaction;

import org.jspecify.annotations.NullMarked;
