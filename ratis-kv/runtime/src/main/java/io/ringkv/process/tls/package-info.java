/** TLS of a server or manager: its settings and certificates, the handshake on its ports, and who the peer is. */
@NullMarked
package io.ringkv.process.tls;

import org.jspecify.annotations.NullMarked;
