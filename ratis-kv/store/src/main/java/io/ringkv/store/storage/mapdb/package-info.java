/** The MapDB implementation of a table, and the only package that uses MapDB. */
@NullMarked
package io.ringkv.store.storage.mapdb;

import org.jspecify.annotations.NullMarked;
