package io.ringkv.gateway.script.lua;

import java.util.ArrayList;
import java.util.List;
import org.luaj.vm2.Buffer;
import org.luaj.vm2.LuaError;
import org.luaj.vm2.LuaString;
import org.luaj.vm2.LuaTable;
import org.luaj.vm2.LuaValue;

/** The table {@code cmsgpack} of a script. An instance decodes one string. */
final class LuaMessagePack {
    /** As in Redis, deeper tables become nil, which also ends a cycle. */
    private static final int DEPTH_MAX = 16;

    private static final int FIXMAP = 0x80;
    private static final int FIXARRAY = 0x90;
    private static final int FIXSTR = 0xa0;
    private static final int NIL = 0xc0;
    private static final int FALSE = 0xc2;
    private static final int TRUE = 0xc3;
    private static final int FLOAT = 0xca;
    private static final int DOUBLE = 0xcb;
    private static final int UINT8 = 0xcc;
    private static final int INT8 = 0xd0;
    private static final int STR8 = 0xd9;
    private static final int ARRAY16 = 0xdc;
    private static final int MAP16 = 0xde;
    private static final int NEGATIVE_FIXINT = 0xe0;

    private final LuaString data;
    private int offset;

    private LuaMessagePack(LuaString data) {
        this.data = data;
    }

    static LuaTable create() {
        LuaTable library = new LuaTable();
        library.set("pack", LuaFunctions.of(args -> {
            Buffer out = new Buffer();
            for (int at = 1; at <= Math.max(1, args.narg()); at++) {
                encode(args.checkvalue(at), 0, out);
            }
            return out.tostring();
        }));
        library.set("unpack", LuaFunctions.of(args -> {
            LuaMessagePack input = new LuaMessagePack(args.checkstring(1));
            List<LuaValue> values = new ArrayList<>();
            while (input.offset < input.data.length()) {
                values.add(input.decode());
            }
            return LuaValue.varargsOf(values.toArray(LuaValue[]::new));
        }));
        return library;
    }

    private static void encode(LuaValue value, int depth, Buffer out) {
        if (value.type() == LuaValue.TNUMBER) {
            encodeNumber(value.todouble(), out);
        } else if (value.type() == LuaValue.TSTRING) {
            int length = value.rawlen();
            int width = length < 1 << 8 ? 0 : length < 1 << 16 ? 1 : 2;
            write(length < 32 ? FIXSTR + length : STR8 + width, length, length < 32 ? 0 : 1 << width, out);
            out.append(value.strvalue());
        } else if (value.istable() && depth < DEPTH_MAX) {
            encodeTable(value.checktable(), depth + 1, out);
        } else {
            write(!value.isboolean() ? NIL : value.toboolean() ? TRUE : FALSE, 0, 0, out);
        }
    }

    private static void encodeNumber(double number, Buffer out) {
        long whole = (long) number;
        if ((double) whole != number || number >= 0x1p63) {
            boolean isFloat = (float) number == number;
            long bits = isFloat ? Float.floatToRawIntBits((float) number) : Double.doubleToRawLongBits(number);
            write(isFloat ? FLOAT : DOUBLE, bits, isFloat ? Float.BYTES : Double.BYTES, out);
        } else if (whole >= -32 && whole <= Byte.MAX_VALUE) {
            write((int) whole, 0, 0, out);
        } else {
            int bits = whole < 0
                    ? Long.SIZE + 1 - Long.numberOfLeadingZeros(~whole)
                    : Long.SIZE - Long.numberOfLeadingZeros(whole);
            int width = bits <= 8 ? 0 : bits <= 16 ? 1 : bits <= 32 ? 2 : 3;
            write((whole < 0 ? INT8 : UINT8) + width, whole, 1 << width, out);
        }
    }

    /** A table whose keys are 1 to n is an array. */
    private static void encodeTable(LuaTable table, int depth, Buffer out) {
        List<LuaValue> keys = List.of(table.keys());
        int count = keys.size();
        boolean isArray = keys.stream().allMatch(key -> key.isinttype() && key.toint() > 0 && key.toint() <= count);
        if (count < 16) {
            write((isArray ? FIXARRAY : FIXMAP) + count, 0, 0, out);
        } else {
            int width = count < 1 << 16 ? 0 : 1;
            write((isArray ? ARRAY16 : MAP16) + width, count, 2 << width, out);
        }
        for (int at = 0; at < count; at++) {
            if (!isArray) {
                encode(keys.get(at), depth, out);
            }
            encode(isArray ? table.rawget(at + 1) : table.rawget(keys.get(at)), depth, out);
        }
    }

    private static void write(int tag, long value, int bytes, Buffer out) {
        BinaryNumbers.write(value, bytes, true, out.append((byte) tag));
    }

    private long take(int bytes) {
        long value = BinaryNumbers.read(data, offset, bytes, true);
        offset += bytes;
        return value;
    }

    private LuaValue decode() {
        int tag = (int) take(1);
        if (tag < FIXMAP || tag >= NEGATIVE_FIXINT) {
            return LuaValue.valueOf((byte) tag);
        } else if (tag < NIL) {
            return tag >= FIXSTR ? text(tag - FIXSTR) : table(tag & 0xf, tag >= FIXARRAY);
        } else if (tag >= UINT8 && tag < INT8 + 4) {
            int bytes = 1 << (tag & 3);
            return LuaValue.valueOf(BinaryNumbers.toNumber(take(bytes), bytes, tag >= INT8));
        } else if (tag >= STR8) {
            return tag < ARRAY16 ? text(take(1 << (tag - STR8))) : table(take(2 << (tag & 1)), tag < MAP16);
        }
        return switch (tag) {
            case NIL -> LuaValue.NIL;
            case FALSE, TRUE -> LuaValue.valueOf(tag == TRUE);
            case FLOAT -> LuaValue.valueOf(Float.intBitsToFloat((int) take(Float.BYTES)));
            case DOUBLE -> LuaValue.valueOf(Double.longBitsToDouble(take(Double.BYTES)));
            default -> throw new LuaError("Bad data format in input.");
        };
    }

    private LuaValue text(long length) {
        BinaryNumbers.require(data, offset, length);
        offset += (int) length;
        return data.substring(offset - (int) length, offset);
    }

    private LuaValue table(long count, boolean isArray) {
        LuaTable table = new LuaTable();
        for (long at = 1; at <= count; at++) {
            table.set(isArray ? LuaValue.valueOf((int) at) : decode(), decode());
        }
        return table;
    }
}
