/** Reads what individual replicas store, for tools that inspect a cluster. Not API. */
@NullMarked
package io.ringkv.support.replica;

import org.jspecify.annotations.NullMarked;
