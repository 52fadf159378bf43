/** The code that uses LuaJ. Like LuaJ itself, it is loaded only by the class loader that meters scripts. */
@NullMarked
package io.ringkv.gateway.script.lua;

import org.jspecify.annotations.NullMarked;
