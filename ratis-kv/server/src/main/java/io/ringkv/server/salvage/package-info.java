/** Makes a working shard of a store that has permanently lost records, and names the keys that the loss may have affected. */
@NullMarked
package io.ringkv.server.salvage;

import org.jspecify.annotations.NullMarked;
