/** Builds the first snapshot and store of a split's child from a replica of the parent, which keeps serving. */
@NullMarked
package io.ringkv.store.split;

import org.jspecify.annotations.NullMarked;
