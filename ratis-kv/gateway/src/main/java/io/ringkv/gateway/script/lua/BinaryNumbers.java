package io.ringkv.gateway.script.lua;

import org.luaj.vm2.Buffer;
import org.luaj.vm2.LuaError;
import org.luaj.vm2.LuaString;

/** Integers in the strings of {@code struct} and {@code cmsgpack}. */
final class BinaryNumbers {
    private BinaryNumbers() {}

    static void write(long value, int bytes, boolean isBigEndian, Buffer out) {
        for (int at = 0; at < bytes; at++) {
            int place = isBigEndian ? bytes - 1 - at : at;
            out.append(place < Long.BYTES ? (byte) (value >>> (Byte.SIZE * place)) : 0);
        }
    }

    static long read(LuaString data, int offset, int bytes, boolean isBigEndian) {
        require(data, offset, bytes);
        long value = 0;
        for (int at = 0; at < bytes; at++) {
            value = (value << Byte.SIZE) | data.luaByte(offset + (isBigEndian ? at : bytes - 1 - at));
        }
        return value;
    }

    static void require(LuaString data, int offset, long bytes) {
        if (bytes < 0 || bytes > data.length() - offset) {
            throw new LuaError("data string too short");
        }
    }

    static double toNumber(long value, int bytes, boolean isSigned) {
        int unusedBits = Math.max(0, Long.SIZE - Byte.SIZE * bytes);
        if (isSigned) {
            return (double) ((value << unusedBits) >> unusedBits);
        }
        return value >= 0 ? (double) value : 2.0 * (double) ((value >>> 1) | (value & 1));
    }
}
