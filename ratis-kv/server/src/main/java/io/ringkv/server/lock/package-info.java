/** The queues in which requests wait for their keys on a shard's leader. See docs/internals/adr/0015-lock-queues.md. */
@NullMarked
package io.ringkv.server.lock;

import org.jspecify.annotations.NullMarked;
