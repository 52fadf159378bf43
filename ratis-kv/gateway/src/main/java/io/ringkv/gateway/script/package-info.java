/** Runs the Lua scripts of the Redis port within limits on time and memory. */
@NullMarked
package io.ringkv.gateway.script;

import org.jspecify.annotations.NullMarked;
