package io.ringkv.cli.transfer.format;

import io.ringkv.cli.output.ByteText;
import io.ringkv.cli.transfer.format.ImportOptions.Format;
import io.ringkv.client.Bytes;
import io.ringkv.client.Expiry;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.exc.StreamWriteException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonReadFeature;

/**
 * Reads records from JSON: a sequence or an array of records, an object whose fields are the keys, or the output of
 * {@code etcdctl get}, {@code consul kv export} or {@code ringkv scan}. Only one record is in memory at a time. Used by
 * one thread.
 */
final class JsonRecords implements RecordParser {
    static final int MAX_DEPTH = 1000;

    /** An object with more fields is not a record. */
    static final int MAX_FIELDS = 1024;

    private static final Set<String> ETCD_RESPONSE = Set.of("header", "count", "more");
    private static final Set<String> ETCD_METADATA = Set.of("create_revision", "mod_revision", "version");

    private static final String CONSUL_FORMAT = "the JSON of Consul, with values in base64";
    private static final Set<String> CONSUL_EXPORT = Set.of("key", "flags", "value", "namespace", "partition");
    private static final Set<String> CONSUL_METADATA = Set.of("CreateIndex", "ModifyIndex", "LockIndex");
    private static final Pattern CONSUL_FLAGS = Pattern.compile("\\d[\\d.eE+]*|null");

    /** The parts of Jackson's messages that are about its own API. */
    private static final Pattern JACKSON_DETAIL = Pattern.compile(
            ", from `[^`]*`|(:| require) enabl\\w+ `.*| \\((start marker at|for \\w+ starting at|consider enabling) .*");

    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
            .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
            .enable(JsonReadFeature.ALLOW_YAML_COMMENTS)
            .enable(JsonReadFeature.ALLOW_TRAILING_COMMA)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(MAX_RECORD_CHARS)
                    .maxNestingDepth(MAX_DEPTH)
                    .build())
            .streamWriteConstraints(
                    StreamWriteConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
            .build();

    private final InputText text;
    private final ImportOptions options;
    private final InputMessages messages;
    private final String keyName;
    private final String valueName;
    private String format = "JSON records";

    /** A value: the content of a string, or else JSON text without whitespace. */
    private record Field(String text, JsonToken token, long line) {}

    JsonRecords(InputText text, ImportOptions options, InputMessages messages) {
        this.text = text;
        this.options = options;
        this.messages = messages;
        this.keyName = Objects.requireNonNullElse(options.keyColumn, "key");
        this.valueName = Objects.requireNonNullElse(options.valueColumn, "value");
    }

    @Override
    public void parse(Reader in, RecordSource.Sink sink) throws IOException, InterruptedException {
        try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), JoinedText.ofJson(in))) {
            new Pass(parser, sink).read();
        } catch (JacksonIOException e) {
            throw e.getCause();
        }
    }

    @Override
    public String format() {
        return format;
    }

    private boolean detectsForm() {
        return options.format == null || options.format == Format.JSON;
    }

    /** The name of a field as the record spells it, in any letter case; null if there is none. */
    private static @Nullable String find(Map<String, Field> fields, String name) {
        return fields.containsKey(name)
                ? name
                : fields.keySet().stream()
                        .filter(name::equalsIgnoreCase)
                        .findFirst()
                        .orElse(null);
    }

    private static String json(Map<String, Field> fields) {
        StringWriter json = new StringWriter();
        try (JsonGenerator out = JSON.createGenerator(ObjectWriteContext.empty(), json)) {
            out.writeStartObject();
            for (Map.Entry<String, Field> entry : fields.entrySet()) {
                out.writeName(entry.getKey());
                Field field = entry.getValue();
                if (field.token() == JsonToken.VALUE_STRING) {
                    out.writeString(field.text());
                } else {
                    out.writeRawValue(field.text());
                }
            }
            out.writeEndObject();
        }
        return json.toString();
    }

    private final class Pass {
        private final JsonParser parser;
        private final RecordSource.Sink sink;

        /** The line in which the object that is being read begins, or 0. */
        private long objectLine;

        Pass(JsonParser parser, RecordSource.Sink sink) {
            this.parser = parser;
            this.sink = sink;
        }

        void read() throws InterruptedException {
            try {
                for (boolean first = true; parser.nextToken() != null; first = false) {
                    if (parser.currentToken() == JsonToken.START_ARRAY) {
                        readArray(false);
                    } else {
                        readObject(first && detectsForm() && !options.choosesColumns(), false);
                    }
                }
            } catch (StreamReadException | StreamWriteException | StreamConstraintsException e) {
                TokenStreamLocation at = e.getLocation() == null ? parser.currentLocation() : e.getLocation();
                String cause = JACKSON_DETAIL.matcher(e.getOriginalMessage()).replaceAll("");
                boolean isLater = objectLine > 0 && objectLine < at.getLineNr();
                throw InputMessages.malformed(
                        at.getLineNr(),
                        "is not valid JSON at column " + at.getColumnNr()
                                + (isLater ? ", in the object that begins in line " + objectLine : "") + ": "
                                + InputMessages.printable(cause),
                        "Correct it, or pass --format if the input is not JSON");
            }
        }

        private void readArray(boolean etcd) throws InterruptedException {
            while (parser.nextToken() != JsonToken.END_ARRAY) {
                readObject(false, etcd);
            }
        }

        /** Keeps the fields until it is clear whether they are those of one record, or each is a record. */
        private void readObject(boolean mayBeMap, boolean etcd) throws InterruptedException {
            long line = line();
            if (parser.currentToken() != JsonToken.START_OBJECT) {
                throw InputMessages.malformed(
                        line,
                        "has " + InputMessages.excerpt(parser.getString()) + " where a JSON object must begin",
                        "Write a record as {\"key\": \"k\", \"value\": \"v\"}");
            }
            objectLine = line;
            Map<String, Field> fields = new LinkedHashMap<>();
            boolean isMap = options.format == Format.OBJECT;
            boolean hasList = false;
            long chars = 0;
            while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
                String name = parser.currentName();
                if (parser.nextToken() == JsonToken.START_ARRAY && !isMap && !etcd && isList(name, fields)) {
                    hasList = true;
                    readArray(name.equals("kvs"));
                    continue;
                }
                Field field = readValue();
                fields.put(name, field);
                chars += name.length() + field.text().length();
                if (!isMap && (fields.size() > MAX_FIELDS || chars > MAX_RECORD_CHARS)) {
                    if (!mayBeMap || hasList || (find(fields, keyName) != null && find(fields, valueName) != null)) {
                        throw tooLarge(line);
                    }
                    isMap = true;
                }
                if (isMap) {
                    emitEach(fields);
                }
            }
            objectLine = 0;
            if (hasList || isEtcdResponse(fields)) {
                warnOfMore(fields.get("more"));
            } else if (isMap || (mayBeMap && find(fields, keyName) == null && parser.nextToken() == null)) {
                emitEach(fields);
            } else {
                emitRecord(fields, line, etcd, mayBeMap);
            }
        }

        /** Whether a field holds the records of {@code etcdctl get} or {@code ringkv scan}. */
        private boolean isList(String name, Map<String, Field> earlier) {
            return options.format != Format.JSONL
                    && ((name.equals("kvs") && ETCD_RESPONSE.containsAll(earlier.keySet()))
                            || (name.equals("entries") && earlier.keySet().equals(Set.of("schema"))));
        }

        /** etcd leaves out the list if it is empty. */
        private boolean isEtcdResponse(Map<String, Field> fields) {
            Field header = fields.get("header");
            return header != null && header.text().contains("\"cluster_id\"") && isList("kvs", fields);
        }

        private void warnOfMore(@Nullable Field more) {
            if (more != null && more.token() == JsonToken.VALUE_TRUE) {
                messages.warn("more", "The input says that etcd has more keys. Run etcdctl get without --limit.");
            }
        }

        /** Numbers keep their spelling. */
        private Field readValue() {
            JsonToken first = parser.currentToken();
            long line = line();
            if (first.isScalarValue()) {
                return new Field(parser.getString(), first, line);
            }
            StringWriter json = new StringWriter();
            try (JsonGenerator out = JSON.createGenerator(ObjectWriteContext.empty(), json)) {
                int depth = 0;
                do {
                    JsonToken token = parser.currentToken();
                    if (token.isNumeric()) {
                        out.writeNumber(parser.getString());
                    } else {
                        out.copyCurrentEvent(parser);
                    }
                    if (json.getBuffer().length() > MAX_RECORD_CHARS) {
                        throw tooLarge(line);
                    }
                    depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
                } while (depth > 0 && parser.nextToken() != null);
            }
            return new Field(json.toString(), first, line);
        }

        /** Passes on each field as a record, and forgets it. */
        private void emitEach(Map<String, Field> fields) throws InterruptedException {
            format = "a JSON object whose fields are the keys";
            for (Map.Entry<String, Field> entry : fields.entrySet()) {
                Field value = entry.getValue();
                if (options.format != Format.OBJECT
                        && value.text().startsWith("[{\"")
                        && value.token().isStructStart()) {
                    messages.warn(
                            "list",
                            "The field \"" + InputMessages.excerpt(entry.getKey()) + "\" is a list of objects, and is"
                                    + " stored as one value. To import them as records, pass only the list.");
                }
                Bytes key = text.bytes(entry.getKey(), value.line());
                sink.accept(value.line(), new TransferRecord(key, bytes(value, "")));
            }
            fields.clear();
        }

        private void emitRecord(Map<String, Field> fields, long line, boolean inEtcdList, boolean mayBeMap)
                throws InterruptedException {
            boolean etcd = inEtcdList
                    || options.format == Format.ETCD
                    || (detectsForm() && fields.containsKey("create_revision") && fields.containsKey("mod_revision"));
            boolean consul = !etcd && isConsul(fields);
            String asMap = mayBeMap ? " To import each field as a key, pass --format object." : "";
            String keyField = find(fields, keyName);
            String valueField = find(fields, valueName);
            // etcd leaves out an empty value.
            if (keyField == null || (valueField == null && !etcd && !options.rowAsJson)) {
                throw InputMessages.malformed(
                        line,
                        "has no field \"" + InputMessages.excerpt(keyField == null ? keyName : valueName) + "\""
                                + (fields.isEmpty() ? "" : ", only " + InputMessages.list(fields.keySet())),
                        "Choose the fields with --key-column and --value-column or --row-as-json." + asMap);
            }
            Field key = Objects.requireNonNull(fields.get(keyField));
            Field value = valueField == null ? null : fields.get(valueField);
            if (key.token().isStructStart() || key.token() == JsonToken.VALUE_NULL) {
                throw InputMessages.malformed(
                        line, "has the key " + InputMessages.excerpt(key.text()), "Use a string or a number");
            }
            if (options.rowAsJson) {
                format = "JSON records, each stored whole";
                Bytes whole = text.bytes(json(fields), line);
                String encoding = etcd ? ByteText.BASE64 : takeEncoding(fields, FieldEncodings.KEY_ENCODING);
                sink.accept(line, new TransferRecord(bytes(key, encoding), whole));
                return;
            }
            fields.keySet().removeIf(name -> name.equals(keyField) || name.equals(valueField));
            if (consul) {
                format = CONSUL_FORMAT;
                fields.keySet().removeAll(CONSUL_METADATA);
                fields.entrySet()
                        .removeIf(field -> field.getKey().equalsIgnoreCase("flags")
                                && field.getValue().text().equals("0"));
            }
            if (etcd) {
                format = "the JSON of etcdctl, with keys and values in base64";
                fields.keySet().removeAll(ETCD_METADATA);
            }
            String keyEncoding = etcd ? ByteText.BASE64 : takeEncoding(fields, FieldEncodings.KEY_ENCODING);
            String valueEncoding = etcd ? ByteText.BASE64 : takeEncoding(fields, FieldEncodings.VALUE_ENCODING);
            Optional<Expiry> expiry = takeExpiry(fields, line);
            if (!fields.isEmpty() && (options.keyColumn == null || options.valueColumn == null)) {
                warnOfIgnored(fields.keySet(), line, asMap);
            }
            Bytes valueBytes =
                    value == null ? Bytes.empty() : consul ? consulValue(value) : bytes(value, valueEncoding);
            sink.accept(line, new TransferRecord(bytes(key, keyEncoding), valueBytes, expiry));
        }

        private Optional<Expiry> takeExpiry(Map<String, Field> fields, long line) {
            String ttl = takeUnlessNull(fields, TransferRecord.TTL);
            String deadline = takeUnlessNull(fields, TransferRecord.DEADLINE);
            String millis = ttl != null ? ttl : deadline;
            if (millis == null) {
                return Optional.empty();
            }
            if (!options.withTtls) {
                messages.warn(
                        "ttl",
                        "Dropping the TTL in line " + line
                                + " and any others, so these keys will not expire. To keep them, pass --with-ttls.");
                return Optional.empty();
            }
            if (ttl != null && deadline != null) {
                throw InputMessages.malformed(line, "has both a TTL and a deadline", "Remove one of them");
            }
            try {
                long number = Long.parseLong(millis);
                return Optional.of(
                        ttl != null
                                ? Expiry.after(Duration.ofMillis(number))
                                : Expiry.at(Instant.ofEpochMilli(number)));
            } catch (NumberFormatException | RingKvException e) {
                throw InputMessages.malformed(
                        line,
                        "has the " + (ttl != null ? "TTL " : "deadline ") + InputMessages.excerpt(millis),
                        "Use a whole number of milliseconds from 1 to 2^48");
            }
        }

        private static @Nullable String takeUnlessNull(Map<String, Field> fields, String name) {
            Field field = fields.remove(name);
            return field == null || field.token() == JsonToken.VALUE_NULL ? null : field.text();
        }

        /** Whether the fields are those of {@code consul kv export} or of Consul's HTTP API. */
        private boolean isConsul(Map<String, Field> fields) {
            if (!detectsForm() || !valueName.equalsIgnoreCase("value")) {
                return options.format == Format.CONSUL;
            }
            String flags = find(fields, "flags");
            return flags != null
                    && CONSUL_FLAGS
                            .matcher(Objects.requireNonNull(fields.get(flags)).text())
                            .matches()
                    && (fields.containsKey("ModifyIndex")
                            || fields.keySet().stream()
                                    .allMatch(name -> CONSUL_EXPORT.contains(name.toLowerCase(Locale.ROOT))));
        }

        /** The HTTP API writes an empty value as null. */
        private Bytes consulValue(Field value) {
            if (detectsForm()) {
                messages.warn(
                        "consul",
                        "The records have the fields of a Consul export, so their values are decoded from base64."
                                + " To store them as written, pass --format jsonl.");
            }
            return value.token() == JsonToken.VALUE_NULL ? Bytes.empty() : bytes(value, ByteText.BASE64);
        }

        /** Other fields than "key" and "value" are not those of an export, and an encoding is not about them. */
        private String takeEncoding(Map<String, Field> fields, String name) {
            boolean applies = keyName.equals("key") && valueName.equals("value");
            Field field = applies ? fields.remove(name) : null;
            return field == null || field.token() != JsonToken.VALUE_STRING ? "" : field.text();
        }

        private void warnOfIgnored(Set<String> names, long line, String asMap) {
            String list = InputMessages.list(names);
            messages.warn(
                    "fields " + list,
                    "Ignoring the fields " + list + ", first in line " + line + "."
                            + (names.contains("valueEncoding")
                                    ? " A base64 value is marked by \"encoding\": \"base64\"."
                                    : names.contains("flags") && detectsForm() && !format.equals(CONSUL_FORMAT)
                                            ? " If this is a Consul export, pass --format consul."
                                            : asMap));
        }

        private Bytes bytes(Field field, String encoding) {
            if (field.token() == JsonToken.VALUE_NULL) {
                messages.warn("null", "Line " + field.line() + " has the value null, which is stored as that text.");
                return Bytes.utf8(field.text());
            }
            return FieldEncodings.decode(field.text(), encoding, text, field.line());
        }

        private long line() {
            return parser.currentTokenLocation().getLineNr();
        }

        private RingKvException tooLarge(long line) {
            return InputMessages.malformed(
                    line,
                    "begins a record with more than " + MAX_FIELDS + " fields or " + MAX_RECORD_CHARS + " characters",
                    "Make it smaller. To import each field of an object as a key, pass --format object");
        }
    }
}
