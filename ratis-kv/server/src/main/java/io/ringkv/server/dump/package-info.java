/** Reads the keys in the data directory of a stopped server, without changing it. */
@NullMarked
package io.ringkv.server.dump;

import org.jspecify.annotations.NullMarked;
