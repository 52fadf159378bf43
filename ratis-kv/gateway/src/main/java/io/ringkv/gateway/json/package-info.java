/** Reads and writes JSON within limits. */
@NullMarked
package io.ringkv.gateway.json;

import org.jspecify.annotations.NullMarked;
