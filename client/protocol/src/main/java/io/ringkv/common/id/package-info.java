/**
 * The ids of clusters, servers, managers, shards, Raft groups and clients.
 *
 * <p>They are plain values and are never reused. Zero is rejected, because it is the value of an absent protobuf field.
 */
@NullMarked
package io.ringkv.common.id;

import org.jspecify.annotations.NullMarked;
