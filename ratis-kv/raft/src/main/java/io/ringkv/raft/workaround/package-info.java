/**
 * Workarounds for defects of Ratis, listed in docs/internals/ratis.md. Re-examine each of them when Ratis is upgraded.
 */
@NullMarked
package io.ringkv.raft.workaround;

import org.jspecify.annotations.NullMarked;
