package io.ringkv.gateway.script.lua;

import java.util.HexFormat;
import java.util.Locale;
import java.util.function.IntBinaryOperator;
import java.util.function.IntUnaryOperator;
import org.luaj.vm2.LuaTable;
import org.luaj.vm2.LuaValue;
import org.luaj.vm2.Varargs;

/** The table {@code bit} of a script, which computes with signed numbers of 32 bits. */
final class LuaBits {
    /** Adding it rounds a number and leaves the integer in the low bits of the mantissa. */
    private static final double ROUNDER = 0x1.8p52;

    private static final int HEX_DIGITS = 8;

    private LuaBits() {}

    static LuaTable create() {
        LuaTable bit = new LuaTable();
        bit.set("tobit", unary(value -> value));
        bit.set("bnot", unary(value -> ~value));
        bit.set("bswap", unary(Integer::reverseBytes));
        bit.set("band", folding((a, b) -> a & b));
        bit.set("bor", folding((a, b) -> a | b));
        bit.set("bxor", folding((a, b) -> a ^ b));
        bit.set("lshift", binary((a, b) -> a << b));
        bit.set("rshift", binary((a, b) -> a >>> b));
        bit.set("arshift", binary((a, b) -> a >> b));
        bit.set("rol", binary(Integer::rotateLeft));
        bit.set("ror", binary(Integer::rotateRight));
        bit.set("tohex", LuaFunctions.of(args -> {
            long digits = args.narg() < 2 ? HEX_DIGITS : bitsOf(args, 2);
            String text = HexFormat.of().toHexDigits(bitsOf(args, 1), (int) Math.min(HEX_DIGITS, Math.abs(digits)));
            return LuaValue.valueOf(digits < 0 ? text.toUpperCase(Locale.ROOT) : text);
        }));
        return bit;
    }

    private static int bitsOf(Varargs args, int at) {
        return (int) Double.doubleToRawLongBits(args.checkdouble(at) + ROUNDER);
    }

    private static LuaValue unary(IntUnaryOperator operator) {
        return LuaFunctions.of(args -> LuaValue.valueOf(operator.applyAsInt(bitsOf(args, 1))));
    }

    private static LuaValue binary(IntBinaryOperator operator) {
        return LuaFunctions.of(args -> LuaValue.valueOf(operator.applyAsInt(bitsOf(args, 1), bitsOf(args, 2))));
    }

    private static LuaValue folding(IntBinaryOperator operator) {
        return LuaFunctions.of(args -> {
            int result = bitsOf(args, 1);
            for (int at = 2; at <= args.narg(); at++) {
                result = operator.applyAsInt(result, bitsOf(args, at));
            }
            return LuaValue.valueOf(result);
        });
    }
}
