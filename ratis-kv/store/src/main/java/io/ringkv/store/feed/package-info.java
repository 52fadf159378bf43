/** The files in which a replica keeps its latest changes for a continuous backup. See docs/internals/archive.md. */
@NullMarked
package io.ringkv.store.feed;

import org.jspecify.annotations.NullMarked;
