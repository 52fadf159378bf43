/**
 * The shard's side of two-phase commit, and the holds from which a consistent cut is made. Pure. The protocol and its
 * invariants are in docs/internals/protocols.md.
 */
@NullMarked
package io.ringkv.shard.txn;

import org.jspecify.annotations.NullMarked;
