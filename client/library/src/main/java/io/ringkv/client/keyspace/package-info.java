/** Sends the operations of keyspaces to their shards, and reads their listings. Not API. */
@NullMarked
package io.ringkv.client.keyspace;

import org.jspecify.annotations.NullMarked;
