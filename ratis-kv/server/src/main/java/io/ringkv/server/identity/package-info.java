/** A server's identity, and its format in the data directory. */
@NullMarked
package io.ringkv.server.identity;

import org.jspecify.annotations.NullMarked;
