package io.ringkv.gateway.script.lua;

import io.ringkv.client.Bytes;
import io.ringkv.gateway.script.Script;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.luaj.vm2.Buffer;
import org.luaj.vm2.LuaError;
import org.luaj.vm2.LuaString;
import org.luaj.vm2.LuaTable;
import org.luaj.vm2.LuaValue;
import org.luaj.vm2.Varargs;

/** The table {@code redis} of a script, and Redis' conversions between replies and Lua values. */
final class RedisLibrary {
    private static final int ARGUMENT_DIGITS = 17;
    private static final List<String> LOG_LEVELS = List.of("LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING");

    private RedisLibrary() {}

    static LuaTable create(Function<List<Bytes>, byte[]> commands) {
        LuaTable redis = new LuaTable();
        redis.set("pcall", LuaFunctions.of(args -> call(args, commands)));
        redis.set("call", LuaFunctions.of(args -> {
            LuaValue reply = call(args, commands);
            if (isError(reply)) {
                throw new LuaError(reply);
            }
            return reply;
        }));
        redis.set("error_reply", LuaFunctions.of(args -> {
            String text = args.checkjstring(1).replaceFirst("^-", "");
            return error(text.contains(" ") ? text : "ERR " + text);
        }));
        redis.set("status_reply", LuaFunctions.of(args -> tagged("ok", args.checkjstring(1))));
        redis.set(
                "sha1hex",
                LuaFunctions.of(
                        args -> LuaValue.valueOf(Script.sha1(Bytes.wrap(LuaText.bytesOf(args.checkstring(1)))))));
        // Only the writes of a script are ever replicated, and clients may not write to the server's log.
        redis.set("replicate_commands", LuaFunctions.of(args -> LuaValue.TRUE));
        redis.set("log", LuaFunctions.of(args -> LuaValue.NONE));
        LOG_LEVELS.forEach(level -> redis.set(level, LOG_LEVELS.indexOf(level)));
        return redis;
    }

    static boolean isError(LuaValue value) {
        return has(value, "err");
    }

    static LuaValue error(String text) {
        return tagged("err", text);
    }

    private static boolean has(LuaValue value, String tag) {
        return value.istable() && value.rawget(tag).type() == LuaValue.TSTRING;
    }

    private static LuaValue tagged(String tag, String text) {
        return LuaValue.tableOf(new LuaValue[] {LuaValue.valueOf(tag), LuaText.utf8(text)});
    }

    private static LuaValue call(Varargs args, Function<List<Bytes>, byte[]> commands) {
        List<Bytes> words = new ArrayList<>();
        for (int at = 1; at <= Math.max(1, args.narg()); at++) {
            LuaValue word = args.arg(at);
            if (!word.isstring()) {
                return error("ERR Lua redis lib command arguments must be strings or integers");
            }
            words.add(
                    word.type() == LuaValue.TNUMBER
                            ? Bytes.utf8(LuaText.general(word.todouble(), ARGUMENT_DIGITS))
                            : Bytes.wrap(LuaText.bytesOf(word.strvalue())));
        }
        return decode(ByteBuffer.wrap(commands.apply(words)));
    }

    private static LuaValue decode(ByteBuffer reply) {
        byte type = reply.get();
        int length = 0;
        while (reply.get(reply.position() + length) != '\r') {
            length++;
        }
        String line = new String(take(reply, length), StandardCharsets.UTF_8);
        return switch (type) {
            case '+' -> tagged("ok", line);
            case '-' -> error(line);
            case ':' -> LuaValue.valueOf(Double.parseDouble(line));
            case '$' -> line.equals("-1") ? LuaValue.FALSE : LuaString.valueUsing(take(reply, Integer.parseInt(line)));
            default ->
                LuaValue.listOf(IntStream.range(0, Integer.parseInt(line))
                        .mapToObj(item -> decode(reply))
                        .toArray(LuaValue[]::new));
        };
    }

    /** Consumes so many bytes and the line end after them. */
    private static byte[] take(ByteBuffer reply, int length) {
        byte[] bytes = new byte[length];
        reply.get(bytes).getShort();
        return bytes;
    }

    static void encode(LuaValue value, Buffer out, LuaString nullReply) {
        if (value.type() == LuaValue.TNUMBER || value.raweq(LuaValue.TRUE)) {
            out.append(":" + (value.isboolean() ? 1 : value.tolong()) + "\r\n");
        } else if (value.isstring()) {
            out.append("$" + value.rawlen() + "\r\n").append(value).append("\r\n");
        } else if (isError(value) || has(value, "ok")) {
            String text = new String(
                    LuaText.bytesOf(value.rawget(isError(value) ? "err" : "ok").strvalue()), StandardCharsets.UTF_8);
            out.append(isError(value) ? "-" : "+")
                    .append(LuaText.utf8(text.replaceAll("\\p{Cc}", " ")))
                    .append("\r\n");
        } else if (value.istable()) {
            int count = 0;
            while (!value.rawget(count + 1).isnil()) {
                count++;
            }
            out.append("*" + count + "\r\n");
            for (int at = 1; at <= count; at++) {
                encode(value.rawget(at), out, nullReply);
            }
        } else {
            out.append(nullReply);
        }
    }
}
