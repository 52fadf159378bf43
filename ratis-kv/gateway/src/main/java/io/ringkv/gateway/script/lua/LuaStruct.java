package io.ringkv.gateway.script.lua;

import java.util.ArrayList;
import java.util.List;
import org.luaj.vm2.Buffer;
import org.luaj.vm2.LuaError;
import org.luaj.vm2.LuaString;
import org.luaj.vm2.LuaTable;
import org.luaj.vm2.LuaValue;
import org.luaj.vm2.Varargs;

/**
 * The table {@code struct} of a script, with the sizes and byte order of x86-64. An instance reads one format string.
 */
final class LuaStruct {
    private static final int INTEGER_BYTES_MAX = 32;

    private final String format;
    private int at;
    private boolean isBigEndian;
    private int alignment = 1;
    private char type;
    private int size;

    private LuaStruct(Varargs args) {
        this.format = LuaText.latin1(args.arg1());
    }

    static LuaTable create() {
        LuaTable struct = new LuaTable();
        struct.set("pack", LuaFunctions.of(args -> new LuaStruct(args).pack(args)));
        struct.set(
                "unpack",
                LuaFunctions.of(args -> new LuaStruct(args).unpack(args.checkstring(2), args.optint(3, 1) - 1)));
        struct.set("size", LuaFunctions.of(args -> new LuaStruct(args).size()));
        return struct;
    }

    /** Moves to the next field; returns false after the last. */
    private boolean next() {
        while (at < format.length()) {
            type = format.charAt(at++);
            size = switch (type) {
                case 'b', 'B', 'x' -> 1;
                case 'h', 'H' -> Short.BYTES;
                case 'f' -> Float.BYTES;
                case 'l', 'L', 'T', 'd' -> Long.BYTES;
                case 'i', 'I' -> number(Integer.BYTES);
                case 'c' -> number(1);
                case 's' -> 0;
                default -> option();
            };
            if (size > INTEGER_BYTES_MAX && type != 'c') {
                throw new LuaError("integral size " + size + " is larger than limit of " + INTEGER_BYTES_MAX);
            } else if (size >= 0) {
                return true;
            }
        }
        return false;
    }

    private int option() {
        switch (type) {
            case ' ' -> {}
            case '<', '>' -> isBigEndian = type == '>';
            case '!' -> alignment = number(Long.BYTES);
            default -> throw new LuaError("invalid format option");
        }
        if (Integer.bitCount(alignment) != 1) {
            throw new LuaError("alignment " + alignment + " is not a power of 2");
        }
        return -1;
    }

    private int number(int usual) {
        int start = at;
        while (at < format.length() && format.charAt(at) >= '0' && format.charAt(at) <= '9') {
            at++;
        }
        return at == start ? usual : Integer.parseInt(format.substring(start, at));
    }

    private int padding(int offset) {
        int unit = Math.min(size, alignment);
        return size == 0 || type == 'c' ? 0 : (unit - (offset & (unit - 1))) & (unit - 1);
    }

    private LuaValue size() {
        int total = 0;
        while (next()) {
            if (type == 's' || (type == 'c' && size == 0)) {
                throw new LuaError("options 'c0' and 's' have undefined sizes");
            }
            total = Math.addExact(total + padding(total), size);
        }
        return LuaValue.valueOf(total);
    }

    private LuaValue pack(Varargs args) {
        Buffer out = new Buffer();
        for (int argument = 2, total = 0; next(); total += size) {
            int padding = padding(total);
            BinaryNumbers.write(0, padding, false, out);
            total += padding;
            if (type == 'c' || type == 's') {
                LuaString text = args.checkstring(argument++);
                size = size == 0 ? text.length() : size;
                BinaryNumbers.require(text, 0, size);
                out.append(text.substring(0, size));
                BinaryNumbers.write(0, type == 's' ? 1 : 0, false, out);
                size += type == 's' ? 1 : 0;
            } else {
                BinaryNumbers.write(type == 'x' ? 0 : bitsOf(args.checkdouble(argument++)), size, isBigEndian, out);
            }
        }
        return out.tostring();
    }

    private long bitsOf(double value) {
        return switch (type) {
            case 'f' -> Float.floatToRawIntBits((float) value);
            case 'd' -> Double.doubleToRawLongBits(value);
            default -> value < 0x1p63 ? (long) value : (long) (value - 0x1p63) + Long.MIN_VALUE;
        };
    }

    private Varargs unpack(LuaString data, int start) {
        List<LuaValue> values = new ArrayList<>();
        int offset = start;
        BinaryNumbers.require(data, 0, offset);
        for (; next(); offset += size) {
            offset += padding(offset);
            BinaryNumbers.require(data, offset, size);
            if (type == 's') {
                size = data.indexOf((byte) 0, offset) - offset + 1;
                BinaryNumbers.require(data, offset, size - 1L);
                values.add(data.substring(offset, offset + size - 1));
            } else if (type == 'c') {
                // The length of c0 is the value before it.
                size = size > 0 ? size : values.remove(values.size() - 1).checkint();
                BinaryNumbers.require(data, offset, size);
                values.add(data.substring(offset, offset + size));
            } else if (type != 'x') {
                values.add(LuaValue.valueOf(numberOf(BinaryNumbers.read(data, offset, size, isBigEndian))));
            }
        }
        values.add(LuaValue.valueOf(offset + 1));
        return LuaValue.varargsOf(values.toArray(LuaValue[]::new));
    }

    private double numberOf(long bits) {
        return switch (type) {
            case 'f' -> Float.intBitsToFloat((int) bits);
            case 'd' -> Double.longBitsToDouble(bits);
            default -> BinaryNumbers.toNumber(bits, size, Character.isLowerCase(type));
        };
    }
}
