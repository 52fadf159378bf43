/** The operations that all protocols of the gateway share, carried out with the Java client. */
@NullMarked
package io.ringkv.gateway.kv;

import org.jspecify.annotations.NullMarked;
