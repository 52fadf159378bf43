/** Takes admitted writes and claims through the lease check and the lock queue to the batcher. */
@NullMarked
package io.ringkv.server.frontend.write;

import org.jspecify.annotations.NullMarked;
