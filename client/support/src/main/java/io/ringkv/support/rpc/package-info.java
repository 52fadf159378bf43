/** Long-lived gRPC channels to the members of a cluster. */
@NullMarked
package io.ringkv.support.rpc;

import org.jspecify.annotations.NullMarked;
