package io.ringkv.gateway.script.lua;

import io.ringkv.client.Bytes;
import io.ringkv.gateway.script.Interpreter;
import io.ringkv.gateway.script.Script;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.luaj.vm2.Buffer;
import org.luaj.vm2.Globals;
import org.luaj.vm2.LuaClosure;
import org.luaj.vm2.LuaError;
import org.luaj.vm2.LuaString;
import org.luaj.vm2.LuaTable;
import org.luaj.vm2.LuaValue;
import org.luaj.vm2.Prototype;
import org.luaj.vm2.Varargs;
import org.luaj.vm2.compiler.LuaC;
import org.luaj.vm2.lib.BaseLib;
import org.luaj.vm2.lib.StringLib;
import org.luaj.vm2.lib.TableLib;
import org.luaj.vm2.lib.jse.JseMathLib;

/** Runs each script in fresh globals, which hold nothing that reaches files, the network, Java or another script. */
public final class LuaInterpreter implements Interpreter {
    private static final List<String> REMOVED =
            List.of("collectgarbage", "dofile", "load", "loadfile", "package", "print");

    /**
     * Uses every class that has a static initializer. A class would be unusable for good if a script were stopped
     * inside of one.
     */
    private static final String WARM_UP = """
            local t = setmetatable({2, 1, x = 0.5}, {__mode = 'kv'})
            table.sort(t)
            pcall(cjson.decode, '{')
            cmsgpack.unpack(cmsgpack.pack(t, struct.pack('ds', tonumber('0x1.8'), bit.tohex(tonumber('z', 36)))))
            pcall(function() return unknown end)
            return {cjson.encode(cjson.decode('{"a":[1.5,"b",null]}')), redis.sha1hex(''), redis.call('ping', t.x),
              string.format('%d %x %s %.1f %e %g', 1, 1, 1, 1, 1, 1e20), math.random(), (('a'):upper():gsub('%a', '%0'))}""";

    static {
        // All scripts share the metatable of strings, so none may reach it.
        LuaString.s_metatable = LuaValue.tableOf(
                new LuaValue[] {LuaValue.INDEX, libraries().get("string"), LuaValue.METATABLE, LuaValue.FALSE});
    }

    /** Called by reflection. */
    public LuaInterpreter() {
        byte[] reply = run(
                new Script(Bytes.utf8(WARM_UP), List.of(), List.of(), new byte[0]),
                words -> Bytes.utf8("+PONG\r\n").toByteArray());
        if (reply[0] == '-') {
            throw new IllegalStateException(Bytes.wrap(reply).toUtf8());
        }
    }

    @Override
    public Optional<String> compile(Bytes source) {
        try {
            prototypeOf(source);
            return Optional.empty();
        } catch (LuaError e) {
            return Optional.of("ERR " + e.getMessage());
        }
    }

    @Override
    public byte[] run(Script script, Function<List<Bytes>, byte[]> commands) {
        Globals globals = libraries();
        globals.set("KEYS", listOf(script.keys()));
        globals.set("ARGV", listOf(script.arguments()));
        globals.set("redis", RedisLibrary.create(commands));
        globals.set("cjson", LuaJson.create());
        globals.set("cmsgpack", LuaMessagePack.create());
        globals.set("struct", LuaStruct.create());
        globals.set("bit", LuaBits.create());
        globals.setmetatable(LuaValue.tableOf(new LuaValue[] {
            LuaValue.INDEX,
            LuaFunctions.of(args ->
                    LuaValue.error("Script attempted to access nonexistent global variable '" + args.arg(2) + "'"))
        }));
        LuaValue result;
        try {
            result = new LuaClosure(prototypeOf(script.source()), globals).call();
        } catch (RuntimeException e) {
            // LuaJ wraps the exceptions of its libraries, except in a tail call.
            LuaValue thrown = e instanceof LuaError error ? error.getMessageObject() : null;
            result = thrown != null && RedisLibrary.isError(thrown)
                    ? thrown
                    : RedisLibrary.error("ERR " + e.getMessage());
        }
        Buffer reply = new Buffer();
        RedisLibrary.encode(result, reply, LuaString.valueOf(script.nullReply()));
        return LuaText.bytesOf(reply.tostring());
    }

    /** Takes only source text, because LuaJ does not verify bytecode. */
    private static Prototype prototypeOf(Bytes source) {
        try {
            // LuaJ skips a first line that begins with #, which holds the flags.
            return LuaC.instance.compile(new ByteArrayInputStream(source.toByteArray()), "user_script");
        } catch (IOException | RuntimeException e) {
            throw new LuaError("Error compiling script (new function): " + e.getMessage());
        }
    }

    private static LuaValue listOf(List<Bytes> words) {
        return LuaValue.listOf(words.stream()
                .map(word -> LuaString.valueUsing(word.toByteArray()))
                .toArray(LuaValue[]::new));
    }

    /** The libraries of Lua 5.2, with the names of Lua 5.1 that scripts for Redis use. */
    private static Globals libraries() {
        Globals globals = new Globals();
        globals.set("package", LuaValue.tableOf(new LuaValue[] {LuaValue.valueOf("loaded"), new LuaTable()}));
        List.of(new BaseLib(), new TableLib(), new StringLib(), new JseMathLib())
                .forEach(globals::load);
        REMOVED.forEach(name -> globals.set(name, LuaValue.NIL));
        globals.set("unpack", globals.get("table").get("unpack"));
        globals.get("table").set("getn", globals.get("rawlen"));
        globals.get("math").set("log10", LuaFunctions.of(args -> LuaValue.valueOf(Math.log10(args.checkdouble(1)))));
        LuaValue string = globals.get("string");
        string.set("dump", LuaValue.NIL);
        string.set("format", LuaText.format(string.get("format")));
        string.set("gmatch", LuaText.matches(string.get("find")));
        string.set("lower", LuaText.mapAscii(Character::toLowerCase));
        string.set("upper", LuaText.mapAscii(Character::toUpperCase));
        LuaValue pcall = globals.get("pcall");
        globals.set("pcall", LuaFunctions.of(args -> {
            Varargs result = pcall.invoke(args);
            return !result.toboolean(1) && RedisLibrary.isError(result.arg(2))
                    ? LuaValue.varargsOf(LuaValue.FALSE, result.arg(2).rawget("err"))
                    : result;
        }));
        return globals;
    }
}
