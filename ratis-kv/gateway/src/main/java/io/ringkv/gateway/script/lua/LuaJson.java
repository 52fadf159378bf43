package io.ringkv.gateway.script.lua;

import java.util.HexFormat;
import java.util.List;
import org.luaj.vm2.Buffer;
import org.luaj.vm2.LuaError;
import org.luaj.vm2.LuaString;
import org.luaj.vm2.LuaTable;
import org.luaj.vm2.LuaValue;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;

/** The table {@code cjson} of a script. */
final class LuaJson {
    /** As in Redis. */
    private static final int DEPTH_MAX = 1000;

    private static final JsonFactory JSON = JsonFactory.builder()
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxNestingDepth(DEPTH_MAX).build())
            .build();
    private static final LuaValue NULL = LuaValue.userdataOf("null");
    private static final String ESCAPED = "\"\\/\b\f\n\r\t";

    private LuaJson() {}

    static LuaTable create() {
        LuaTable cjson = new LuaTable();
        cjson.set("null", NULL);
        cjson.set(
                "encode",
                LuaFunctions.of(args -> encode(args.checkvalue(1), new Buffer()).tostring()));
        cjson.set("decode", LuaFunctions.of(args -> {
            try (JsonParser parser =
                    JSON.createParser(ObjectReadContext.empty(), LuaText.bytesOf(args.checkstring(1)))) {
                LuaValue value = parser.nextToken() == null ? null : decode(parser);
                return value != null && parser.nextToken() == null ? value : LuaValue.error("Expected one JSON value");
            } catch (JacksonException e) {
                throw new LuaError("Invalid JSON: " + e.getMessage());
            }
        }));
        return cjson;
    }

    private static LuaValue decode(JsonParser parser) {
        return switch (parser.currentToken()) {
            case START_ARRAY, START_OBJECT -> {
                LuaTable table = new LuaTable();
                for (int index = 1; !parser.nextValue().isStructEnd(); index++) {
                    String name = parser.currentName();
                    table.rawset(name == null ? LuaValue.valueOf(index) : LuaText.utf8(name), decode(parser));
                }
                yield table;
            }
            case VALUE_STRING -> LuaText.utf8(parser.getString());
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> LuaValue.valueOf(parser.getDoubleValue());
            case VALUE_TRUE, VALUE_FALSE -> LuaValue.valueOf(parser.getBooleanValue());
            default -> NULL;
        };
    }

    private static Buffer encode(LuaValue value, Buffer out) {
        if (value.type() == LuaValue.TSTRING) {
            return quote(value.strvalue(), out);
        } else if (value.istable()) {
            return encodeTable(value.checktable(), out);
        } else if (value.isfunction() || !Double.isFinite(value.todouble())) {
            throw new LuaError("Cannot serialise " + value);
        }
        return out.append(value.isnil() ? "null" : value.tojstring());
    }

    /** A table whose keys are all positive integers is an array. */
    private static Buffer encodeTable(LuaTable table, Buffer out) {
        List<LuaValue> keys = List.of(table.keys());
        if (!keys.isEmpty() && keys.stream().allMatch(key -> key.isinttype() && key.toint() > 0)) {
            int last = keys.stream().mapToInt(LuaValue::toint).max().orElseThrow();
            for (int at = 1; at <= last; at++) {
                encode(table.rawget(at), out.append(at == 1 ? "[" : ","));
            }
            return out.append("]");
        }
        out.append("{");
        for (int at = 0; at < keys.size(); at++) {
            quote(keys.get(at).checkstring(), out.append(at == 0 ? "" : ","));
            encode(table.rawget(keys.get(at)), out.append(":"));
        }
        return out.append("}");
    }

    private static Buffer quote(LuaString text, Buffer out) {
        out.append("\"");
        for (byte each : LuaText.bytesOf(text)) {
            int escape = ESCAPED.indexOf(each);
            if (escape >= 0) {
                out.append("\\" + "\"\\/bfnrt".charAt(escape));
            } else if (each >= 0 && Character.isISOControl(each)) {
                out.append("\\u00" + HexFormat.of().toHexDigits(each));
            } else {
                out.append(each);
            }
        }
        return out.append("\"");
    }
}
