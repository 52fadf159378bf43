package io.ringkv.gateway.script.lua;

import java.util.function.UnaryOperator;
import org.luaj.vm2.LuaValue;
import org.luaj.vm2.Varargs;
import org.luaj.vm2.lib.VarArgFunction;

/** Makes Lua functions of lambdas. */
final class LuaFunctions {
    private LuaFunctions() {}

    static LuaValue of(UnaryOperator<Varargs> body) {
        return new VarArgFunction() {
            @Override
            public Varargs invoke(Varargs arguments) {
                return body.apply(arguments);
            }
        };
    }
}
