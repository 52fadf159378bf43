package io.ringkv.testing.recovery;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.util.List;

/** What a command with {@code -o json} has printed, and its exit code. */
record Outcome(int exitCode, String out, String err) {
    /** Empty if the command has printed no document. */
    JsonObject json() {
        JsonElement document = JsonParser.parseString(out);
        return document.isJsonObject() ? document.getAsJsonObject() : new JsonObject();
    }

    /** A number, or the length of a list; 0 if the field is absent. */
    int count(String field) {
        JsonElement value = json().get(field);
        return value == null || value.isJsonNull()
                ? 0
                : value.isJsonArray() ? value.getAsJsonArray().size() : value.getAsInt();
    }

    List<JsonObject> objects(String field) {
        JsonElement list = json().get(field);
        return list == null
                ? List.of()
                : list.getAsJsonArray().asList().stream()
                        .map(JsonElement::getAsJsonObject)
                        .toList();
    }

    @Override
    public String toString() {
        return ("exit code " + exitCode + " " + out + " " + err)
                .replaceAll("\\s+", " ")
                .strip();
    }
}
