/**
 * The MapDB implementation of the store, and the only package that uses MapDB. Its files are caches, never the source
 * of truth.
 */
@NullMarked
package io.ringkv.server.storage.mapdb;

import org.jspecify.annotations.NullMarked;
