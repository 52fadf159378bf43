/** What the ports of the gateway share: pipelining, backpressure, timeouts and the memory limit. */
@NullMarked
package io.ringkv.gateway.net;

import org.jspecify.annotations.NullMarked;
