/**
 * Maps keys to shards: the key hash, tokens, token ranges and the ring.
 *
 * <p>Pure values and functions. The hash and the meaning of a range are part of the stored format and never change.
 */
@NullMarked
package io.ringkv.common.ring;

import org.jspecify.annotations.NullMarked;
