/** Writes the JSON of the commands and the gateway. */
@NullMarked
package io.ringkv.support.json;

import org.jspecify.annotations.NullMarked;
