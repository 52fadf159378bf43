package io.ringkv.testing.lab.file;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Event;
import io.ringkv.testing.lab.history.FaultEvent;
import io.ringkv.testing.lab.history.Outcome;
import java.io.StringWriter;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/** Renders events as JSON objects. Threading: stateless. */
final class JsonLines {
    private static final JsonFactory FACTORY = new JsonFactory();
    private static final long LARGEST_EXACT = 1L << 53;

    private JsonLines() {}

    static String line(EventOrder.Line line) {
        StringWriter text = new StringWriter(128);
        try (JsonGenerator json = FACTORY.createGenerator(ObjectWriteContext.empty(), text)) {
            json.writeStartObject();
            json.writeNumberProperty("index", line.index());
            Event event = line.event();
            FaultEvent fault = line.fault();
            if (event != null) {
                operation(json, event);
            } else if (fault != null) {
                json.writeStringProperty("process", "nemesis");
                json.writeStringProperty("type", "info");
                json.writeStringProperty("f", fault.function());
                json.writeName("value");
                value(json, fault.value());
                json.writeNumberProperty("time", fault.timeNanos());
            }
            json.writeEndObject();
        }
        return text.toString();
    }

    private static void operation(JsonGenerator json, Event event) {
        json.writeNumberProperty("process", event.process());
        Outcome outcome = event.outcome();
        json.writeStringProperty("type", outcome == null ? "invoke" : outcome.text());
        json.writeStringProperty("f", event.function().text());
        json.writeStringProperty("key", event.key());
        json.writeName("value");
        value(json, event.value());
        if (!event.error().isEmpty()) {
            json.writeStringProperty("error", event.error());
        }
        json.writeNumberProperty("time", event.timeNanos());
    }

    private static void value(JsonGenerator json, Datum datum) {
        if (datum instanceof Datum.Items several) {
            json.writeStartArray();
            for (Datum part : several.parts()) {
                value(json, part);
            }
            json.writeEndArray();
            return;
        }
        String text = datum.text();
        if (text == null) {
            json.writeNull();
        } else if (EdnLines.isWhole(text) && isExact(Long.parseLong(text))) {
            json.writeNumber(Long.parseLong(text));
        } else {
            json.writeString(text);
        }
    }

    /** Other readers hold numbers as doubles and would change larger ones silently. */
    private static boolean isExact(long number) {
        return -LARGEST_EXACT <= number && number <= LARGEST_EXACT;
    }
}
