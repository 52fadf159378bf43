package io.ringkv.gateway.script.lua;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.math.BigInteger;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.luaj.vm2.LuaDouble;
import org.luaj.vm2.LuaString;
import org.luaj.vm2.LuaTable;
import org.luaj.vm2.LuaValue;

/**
 * Replacements for the methods of LuaJ 3.0.1 that silently give other results than C's Lua 5.1. The class loader makes
 * LuaJ call them.
 */
public final class LuaCorrections {
    private static final int TOSTRING_DIGITS = 14;

    /** What {@code strtod} accepts, except NaN, which LuaJ takes for "no number". */
    private static final Pattern NUMBER = Pattern.compile(
            "\\s*+([-+]?)(?:((?:\\d++\\.?\\d*+|\\.\\d++)(?:e[-+]?\\d++)?)|(0x(?:\\p{XDigit}++\\.?\\p{XDigit}*+|\\.\\p{XDigit}++))(p[-+]?\\d++)?|inf(?:inity)?)\\s*+",
            Pattern.CASE_INSENSITIVE);

    private static final Pattern INTEGER = Pattern.compile("\\s*+([-+]?)(\\p{Alnum}++)\\s*+");

    /**
     * Lua has arrays with holes mostly from table constructors, which are short. Searching a long array is left to
     * bisection.
     */
    private static final int SHORT_ARRAY = 64;

    private static final VarHandle ARRAY;

    static {
        try {
            ARRAY = MethodHandles.privateLookupIn(LuaTable.class, MethodHandles.lookup())
                    .findVarHandle(LuaTable.class, "array", LuaValue[].class);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("LuaJ's tables have changed.", e);
        }
    }

    private LuaCorrections() {}

    /** LuaJ writes fractions with the 7 digits of a float, which would corrupt timestamps. */
    public static String tojstring(LuaDouble number) {
        return LuaText.general(number.todouble(), TOSTRING_DIGITS);
    }

    /** LuaJ turns a string of digits into a number when it is assigned to a field that held a number. */
    public static LuaValue numberOrNil(LuaValue value) {
        return value.type() == LuaValue.TNUMBER ? value : LuaValue.NIL;
    }

    /** LuaJ's overflows, takes a lone minus for 0, and knows no white space but the blank. */
    public static double scannumber(LuaString text) {
        Matcher number = NUMBER.matcher(inC(text));
        if (!number.matches()) {
            return Double.NaN;
        } else if (number.group(3) != null) {
            return Double.parseDouble(
                    number.group(1) + number.group(3) + (number.group(4) == null ? "p0" : number.group(4)));
        }
        return Double.parseDouble(number.group(1) + (number.group(2) == null ? "Infinity" : number.group(2)));
    }

    /** Like {@code strtoul}, it saturates at 64 bits, and negates modulo 2^64. */
    public static double scannumber(LuaString text, int base) {
        Matcher number = INTEGER.matcher(inC(text));
        if (base == 10 || !number.matches()) {
            return base == 10 ? scannumber(text) : Double.NaN;
        }
        String digits =
                base == 16 ? number.group(2).toLowerCase(Locale.ROOT).replaceFirst("^0x(?=.)", "") : number.group(2);
        BigInteger limit = BigInteger.ONE.shiftLeft(Long.SIZE);
        BigInteger value = BigInteger.ZERO;
        for (int at = 0; at < digits.length(); at++) {
            int digit = Character.digit(digits.charAt(at), base);
            if (digit < 0) {
                return Double.NaN;
            }
            value = value.multiply(BigInteger.valueOf(base))
                    .add(BigInteger.valueOf(digit))
                    .min(limit);
        }
        return (number.group(1).equals("-") && !value.equals(limit)
                        ? value.negate().mod(limit)
                        : value)
                .doubleValue();
    }

    /** A string of C ends at its first zero byte. */
    private static String inC(LuaString text) {
        int zero = text.indexOf((byte) 0, 0);
        return LuaText.latin1(zero < 0 ? text : text.substring(0, zero));
    }

    /** LuaJ compares signed bytes, which puts other letters before those of ASCII. */
    public static int strcmp(LuaString left, LuaString right) {
        for (int at = 0; at < Math.min(left.length(), right.length()); at++) {
            if (left.luaByte(at) != right.luaByte(at)) {
                return left.luaByte(at) - right.luaByte(at);
            }
        }
        return left.length() - right.length();
    }

    /** LuaJ takes bytes above 127 for letters of Latin-1, and lacks half of the punctuation. */
    public static boolean matchClass(int c, int name) {
        boolean isDigit = c >= '0' && c <= '9';
        boolean isLower = c >= 'a' && c <= 'z';
        boolean isUpper = c >= 'A' && c <= 'Z';
        boolean isNegated = name >= 'A' && name <= 'Z';
        return switch (isNegated ? name - 'A' + 'a' : name) {
            case 'a' -> isNegated != (isLower || isUpper);
            case 'c' -> isNegated != (c < ' ' || c == 0x7f);
            case 'd' -> isNegated != isDigit;
            case 'l' -> isNegated != isLower;
            case 'p' -> isNegated != (c > ' ' && c < 0x7f && !isDigit && !isLower && !isUpper);
            case 's' -> isNegated != (c == ' ' || (c >= '\t' && c <= '\r'));
            case 'u' -> isNegated != isUpper;
            case 'w' -> isNegated != (isDigit || isLower || isUpper);
            case 'x' -> isNegated != (c < 0x7f && Character.digit(c, 16) >= 0);
            case 'z' -> isNegated != (c == 0);
            default -> c == name;
        };
    }

    /** The length of <code>{1, nil, 3}</code> is 3, so that {@code unpack} passes on all arguments. LuaJ's is 1. */
    public static int rawlen(LuaTable table) {
        int slots = ((LuaValue[]) ARRAY.get(table)).length;
        int filled = slots <= SHORT_ARRAY ? slots : 0;
        while (filled > 0 && table.rawget(filled).isnil()) {
            filled--;
        }
        int empty = Math.max(filled + 1, slots <= SHORT_ARRAY ? 0 : slots);
        while (!table.rawget(empty).isnil()) {
            filled = empty;
            empty = Math.multiplyExact(empty, 2);
        }
        while (empty - filled > 1) {
            int middle = (filled + empty) >>> 1;
            if (table.rawget(middle).isnil()) {
                empty = middle;
            } else {
                filled = middle;
            }
        }
        return filled;
    }
}
