package io.ringkv.gateway.script.lua;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.luaj.vm2.LuaString;
import org.luaj.vm2.LuaValue;
import org.luaj.vm2.Varargs;

/** Text functions that give the results of C's Lua, where LuaJ's own lose digits or damage bytes that are not ASCII. */
final class LuaText {

    private static final int DEFAULT_PRECISION = 6;
    private static final Pattern CONVERSION = Pattern.compile("%([-+ #0]{0,5})([0-9]{0,2})(?:\\.([0-9]{0,2}))?(.?)");

    private LuaText() {}

    /** C's {@code %g}. */
    static String general(double value, int digits) {
        if (!Double.isFinite(value)) {
            return Double.isNaN(value) ? "nan" : value < 0 ? "-inf" : "inf";
        }
        BigDecimal rounded =
                new BigDecimal(value, new MathContext(digits, RoundingMode.HALF_EVEN)).stripTrailingZeros();
        int exponent = rounded.precision() - rounded.scale() - 1;
        return exponent < -4 || exponent >= digits
                ? scientific(rounded, rounded.precision() - 1)
                : rounded.toPlainString();
    }

    private static String scientific(BigDecimal value, int places) {
        return String.format(Locale.ROOT, "%." + places + "e", value);
    }

    static LuaString utf8(String text) {
        return LuaString.valueOf(text.getBytes(StandardCharsets.UTF_8));
    }

    static byte[] bytesOf(LuaString text) {
        byte[] bytes = new byte[text.length()];
        text.copyInto(0, bytes, 0, bytes.length);
        return bytes;
    }

    /** One character for each byte. */
    static String latin1(LuaValue text) {
        return new String(bytesOf(text.checkstring()), StandardCharsets.ISO_8859_1);
    }

    static LuaValue mapAscii(IntUnaryOperator mapping) {
        return LuaFunctions.of(args -> {
            byte[] bytes = bytesOf(args.checkstring(1));
            for (int at = 0; at < bytes.length; at++) {
                bytes[at] = bytes[at] < 0 ? bytes[at] : (byte) mapping.applyAsInt(bytes[at]);
            }
            return LuaString.valueUsing(bytes);
        });
    }

    /** {@code string.gmatch}. LuaJ's repeats an empty match for ever. */
    static LuaValue matches(LuaValue find) {
        return LuaFunctions.of(args -> {
            LuaString text = args.checkstring(1);
            LuaString pattern = args.checkstring(2);
            AtomicInteger from = new AtomicInteger(1);
            return LuaFunctions.of(unused -> {
                Varargs found = from.get() > text.length() + 1
                        ? LuaValue.NIL
                        : find.invoke(text, pattern, LuaValue.valueOf(from.get()));
                if (found.isnil(1)) {
                    return found;
                }
                from.set(Math.max(found.toint(1), found.toint(2)) + 1);
                return found.narg() > 2 ? found.subargs(3) : text.substring(found.toint(1) - 1, found.toint(2));
            });
        });
    }

    /**
     * {@code string.format}. LuaJ's ignores the width and precision of fractions and strings, and cuts %d to 32 bits.
     */
    static LuaValue format(LuaValue original) {
        return LuaFunctions.of(args -> {
            AtomicInteger used = new AtomicInteger(1);
            String text = CONVERSION
                    .matcher(latin1(args.arg1()))
                    .replaceAll(found -> found.group().equals("%%")
                            ? "%"
                            : Matcher.quoteReplacement(
                                    convert(found, args.checkvalue(used.incrementAndGet()), original)));
            return LuaString.valueOf(text.getBytes(StandardCharsets.ISO_8859_1));
        });
    }

    private static String convert(MatchResult conversion, LuaValue value, LuaValue original) {
        String flags = conversion.group(1);
        String type = conversion.group(4);
        int precision = conversion.group(3) == null ? -1 : Integer.parseInt("0" + conversion.group(3));
        String text;
        if (type.equals("s")) {
            text = latin1(value);
            text = precision < 0 || precision > text.length() ? text : text.substring(0, precision);
        } else if (type.matches("[eEfgG]")) {
            text = fraction(value.checkdouble(), type, precision < 0 ? DEFAULT_PRECISION : precision);
            text = (text.startsWith("-") ? "" : flags.contains("+") ? "+" : flags.contains(" ") ? " " : "") + text;
        } else {
            // LuaJ's %u is signed and has 64 bits.
            return latin1(original.call(LuaValue.valueOf(conversion.group().replaceFirst("[di]$", "u")), value));
        }
        int padding = Math.max(0, Integer.parseInt("0" + conversion.group(2)) - text.length());
        if (flags.contains("-")) {
            return text + " ".repeat(padding);
        }
        return flags.contains("0") && !type.equals("s")
                ? text.replaceFirst("(?=[0-9])", "0".repeat(padding))
                : " ".repeat(padding) + text;
    }

    private static String fraction(double value, String type, int precision) {
        String text;
        if (!Double.isFinite(value) || type.equalsIgnoreCase("g")) {
            text = general(value, Math.max(1, precision));
        } else if (type.equals("f")) {
            text = new BigDecimal(value)
                    .setScale(precision, RoundingMode.HALF_EVEN)
                    .toPlainString();
        } else {
            text = scientific(new BigDecimal(value), precision);
        }
        return Character.isUpperCase(type.charAt(0)) ? text.toUpperCase(Locale.ROOT) : text;
    }
}
