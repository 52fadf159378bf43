/** The server side of gRPC that servers and managers share: listeners, their limits, and the shard map service. */
@NullMarked
package io.ringkv.process.rpc;

import org.jspecify.annotations.NullMarked;
