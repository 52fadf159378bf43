/** The timeout that closes the connection of an unresponsive peer, for listeners with and without TLS. */
@NullMarked
package io.ringkv.process.timeout;

import org.jspecify.annotations.NullMarked;
