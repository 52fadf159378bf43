/** Monitors the disk of the data directory and rejects writes that add data when it is too full. */
@NullMarked
package io.ringkv.store.disk;

import org.jspecify.annotations.NullMarked;
