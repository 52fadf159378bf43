package io.ringkv.cli.transfer.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.transfer.Imported;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Most inputs are nameless, so that only their content decides. */
final class ImportReaderTest {
    /**
     * An input and its result.
     *
     * @param pairs the records, separated by {@code |}; empty if the input is refused
     * @param message a part of the warnings or of the error; empty if there are none
     */
    private record Case(String input, String pairs, String message, String... options) {}

    @ParameterizedTest
    @ValueSource(
            strings = {
                "p,7\nq,8\n",
                "p;7\r\nq;8",
                "p\t7\rq\t8\r",
                "\ufeffp\t7\n\n \nq\t8\t\n\t\n",
                "\"p\",\"7\"\n\"q\",\"8\"\n,\n",
                "\"p\"\t\"7\"\r\n\"q\"\t\"8\"\r\n",
                "p, 7\nq, \"8\"\n",
                "sep=;\np;7\nq;8\n",
                "Stock,\n,\np,7\nq,8\n",
                "# made on 1 May, by me\np,7\n# and\nq,8\n",
                "Stock\nValue ;Note;KEY\n7;x,y;p\n8;;q\n",
                "# note\nexport p=7 # seven\r\n\r\n\ufeffq='8'",
                "! note\rp = 7\rq : \\\r  8\r",
                "[{\"key\":\"p\",\"flags\":0,\"value\":\"Nw==\"}]\ufeff[{\"key\":\"q\",\"flags\":0,\"value\":\"OA==\"}]",
                "\ufeffkey,value\np,7\n\ufeff\"Value\",\"Key\"\n8,q\n",
                "key\tvalue\np\t7\n\ufeffkey\tvalue\nq\t8\n",
                "key,value\np,7\nkey,note,value\nq,x,8\n",
                "sep=;\nStock;\nid;name\np;7\nsep=;\nStock;\nid;name\nq;8\n",
                "p,7\n\ufeffq,8\n",
                "id,name\np,7\nq,8\n",
                "value\tkey\n7\tp\n8\tq\n",
                "{\"key\":\"p\",\"value\":7}\r{\"Value\":\"8\",\"Key\":\"q\"}",
                "// note\n[{\"key\":\"p\",\"value\":\"7\"},\n{\"key\":\"q\",\"value\":8},]",
                "{\n\t\"p\": 7,\n\t\"q\": \"8\"\n}\n",
                "{\"count\":2,\"kvs\":[{\"key\":\"cA==\",\"value\":\"Nw==\"},{\"key\":\"cQ==\",\"value\":\"OA==\"}]}",
                "{\"schema\":\"v1\",\"entries\":[{\"key\":\"p\",\"value\":\"7\"},{\"key\":\"q\",\"value\":\"8\"}]}"
            })
    void ordinaryInputsGiveTheSameRecordsInAnyEncoding(String input) throws Exception {
        for (String encoding : List.of("UTF-8", "UTF-16LE", "UTF-16BE")) {
            boolean marked = encoding.equals("UTF-16BE") && !input.startsWith("\ufeff");
            byte[] bytes = ((marked ? "\ufeff" : "") + input).getBytes(Charset.forName(encoding));
            for (byte[] content : List.of(bytes, gzip(bytes))) {
                Imported imported = Imported.of(content, "-");

                assertThat(imported.pairs())
                        .as("%s: %s", encoding, imported.messages())
                        .containsExactly("p=7", "q=8");
            }
        }
    }

    static Stream<Case> tables() {
        return Stream.of(
                new Case("{u:1}/a,x\n#fff,1\n", "{u:1}/a=x|#fff=1", ""),
                new Case("p,\n\n\nq,8\n", "p=|q=8", ""),
                new Case("p,'=1\nq,C:\\new\n", "p='=1|q=C:\\new", ""),
                new Case("p\t1,5\r\nq\t2,5\r\n", "p=1,5|q=2,5", ""),
                new Case("p;1,5\nq;2,5\n", "p=1,5|q=2,5", "--separator"),
                new Case("p|7\n", "p=7", "", "--separator", "|"),
                new Case("key\tvalue\nb\t7\n", "b=7", "Skipped line 1, a header"),
                new Case("key\tvalue\nb\t7\n", "key=value|b=7", "", "--no-header"),
                new Case("key\tvalue\np\t7\n", "key=value|p=7", "pass --header"),
                new Case("key\tvalue\np\t7\n", "p=7", "", "--header"),
                new Case("fruit,colour\np,7\n", "fruit=colour|p=7", "pass --header"),
                new Case("Stock\t\r\n\t\r\nkey\tvalue\r\np\t7\r\n", "p=7", "Skipped lines 1 to 2"),
                new Case("p,7\nkey,value\nq,8\n", "", "--skip-lines 1"),
                new Case("p,7\nkey,value\nq,8\n", "q=8", "header", "--skip-lines", "1"),
                new Case("Stock\np,7\n", "", "Line 1 has no comma"),
                new Case("p,7\nTotal,7\n", "p=7|Total=7", "looks like a total"),
                new Case("p,7\nq,8 \n", "p=7|q=8 ", "--trim"),
                new Case("p,7\nq,8 \n", "p=7|q=8", "", "--trim"),
                new Case("p, 7\n", "p= 7", "", "--no-trim"),
                new Case("p\tD:\\new\n", "p=D:\new", "--no-escapes"),
                new Case("p\tD:\\new\n", "p=D:\\new", "", "--no-escapes"),
                new Case("p\tD:\\new\nq\tD:\\old\n", "p=D:\\new|q=D:\\old", "Line 2 has a backslash"),
                new Case("p\tD:\\old\n", "", "Line 1 has a backslash", "--escapes"),
                new Case("p\t\"5\"\" disk\"\n", "p=\"5\"\" disk\"", "pass --quotes"),
                new Case("p\t\"5\"\" disk\"\n", "p=5\" disk", "", "--quotes"),
                new Case("p\t\"5\"\" disk\"\r\n", "p=5\" disk", "--no-quotes"),
                new Case("q\t\"8\"\np\t\"No\" he said\n", "q=\"8\"|p=\"No\" he said", "pass --quotes"),
                new Case("p\t\"x\ny, 1\nz, 2\"\n", "p=x\ny, 1\nz, 2", "--no-quotes"),
                new Case("p,7\nq,\"8\n", "", "line 2"),
                new Case("p\t7\tx\n", "", "3 columns: \"p\", \"7\", \"x\". Choose two with --key-column"),
                new Case("p\t7\tx\n", "x=7", "", "--key-column", "3", "--value-column", "2"),
                new Case("a,b,c\np,7,x\n", "p=x", "", "--key-column", "A", "--value-column", "c"),
                new Case("a,b,c\np,7,x\n", "", "its cells are \"a\", \"b\", \"c\"", "--key-column", "d"),
                new Case("key,value,note\np,7,x\n", "p=7", "Ignoring the columns \"note\""),
                new Case("key,value\np,7,5\n", "", "Line 2 has 3 columns instead of 2"),
                new Case("p\t7\nq\t8\nr\n", "", "Line 3 has no tab"),
                new Case("p,7\n,8\n", "", "KEY_EMPTY: Line 2"),
                new Case("```csv\np,7\n```\n", "", "code fence"),
                new Case("PK\3\4...", "", "as CSV"));
    }

    static Stream<Case> json() {
        return Stream.of(
                new Case("{\"key\":1,\"value\":{\"n\": [1.50, 1e3, null]}}", "1={\"n\":[1.50,1e3,null]}", ""),
                new Case("{\"p\":null}", "p=null", "null"),
                new Case("{\"key\":\"p\",\"value\":\"7\",\"ttl\":5}", "p=7", "Ignoring the fields \"ttl\""),
                new Case("{\"key\":\"p\",\"value\":\"7\"}", "key=p|value=7", "", "--format", "object"),
                new Case("{\"id\":\"p\",\"n\":7,\"x\":0}", "p=7", "", "--key-column", "id", "--value-column", "n"),
                new Case("{\"id\":\"p\"}\n{\"id\":\"q\"}\n", "", "Line 1 has no field \"key\", only \"id\""),
                new Case("{\"key\":\"p\"}", "", "--format object"),
                new Case("{\"key\":\"cA==\",\"create_revision\":2,\"mod_revision\":2}", "p=", ""),
                new Case("{\"key\":\"cA==\",\"value\":\"Nw==\"}", "p=7", "", "--format", "etcd"),
                new Case("{\"kvs\":[{\"key\":\"cA==\",\"lease\":9}],\"more\":true}", "p=", "--limit"),
                new Case("{\"key\":\"p\",\"value\":\"7\",\"encoding\":\"rot13\"}", "", "unknown encoding"),
                new Case("{\"key\":\"p\",\"value\":\"%\",\"encoding\":\"base64\"}", "", "not valid base64"),
                new Case("{\"key\":\"\\ud800\",\"value\":\"7\"}", "", "lone surrogate"),
                new Case("{\"key\":[],\"value\":\"7\"}", "", "has the key []"),
                new Case("{'key': 'p', 'value': '7'}", "", "Line 1 is not valid JSON"),
                new Case("{\"key\":\"p\",\"value\":0x1F}", "", "hexadecimal number literals."),
                new Case("{\"key\":\"p\",\"value\":\"7\"\n{}", "", "the object that begins in line 1"),
                new Case("[1, 2]", "", "where a JSON object must begin"),
                new Case("{\"p\":" + "[".repeat(JsonRecords.MAX_DEPTH), "", "maximum allowed (1000)"));
    }

    static Stream<Case> settings() {
        return Stream.of(
                new Case("A=1\nB=\n\nC=x,y=z#1\n", "A=1|B=|C=x,y=z#1", ""),
                new Case("A=\"x\\n\\\"\n# y\" # z\nB='\\n$C'", "A=x\n\"\n# y|B=\\n$C", "", "--format", "env"),
                new Case("a='x'\n", "a='x'", "which are kept", "--format", "properties"),
                new Case("A=${B}/x\n", "A=${B}/x", "does not expand"),
                new Case("a.b=\"x\"\n", "a.b=\"x\"", "read as in a .properties file"),
                new Case("a\\ b:\\u00e9\\\\\nc=1,\\\n #2", "a b=\u00e9\\|c=1,#2", "", "--format", "properties"),
                new Case("a.b=C:\\data\n", "a.b=C:data", "is dropped"),
                new Case("a.b=C:\\users\n", "", "four hexadecimal digits"),
                new Case("A=1\nB=\"x\nC=2\n", "", "Line 2 opens a quote"),
                new Case("A=\"x\"y\n", "", "after its closing quote"),
                new Case("A=1\nB\n", "", "Line 2 is not KEY=VALUE"),
                new Case("A=1\ufeffB=2\n", "", "end each of them"),
                new Case("[db]\nport=1\n", "", "INI file"),
                new Case("A=x,y\n", "", "--format csv"),
                new Case("key,value\na=1,x\nb=2,y\n", "a=1=x|b=2=y", "a header"),
                new Case("a=1\n# b=2\n#c=3\n", "a=1", "comments", "--separator", "="),
                new Case("A=1\n", "", "do not apply", "--format", "env", "--header"));
    }

    static Stream<Case> consul() {
        return Stream.of(
                new Case("[{\"key\":\"p\",\"flags\":4.0,\"value\":\"Nw==\"}]", "p=7", "Ignoring the fields \"flags\""),
                new Case("[{\"Key\":\"p/\",\"Flags\":0,\"Value\":null,\"ModifyIndex\":3}]", "p/=", "Consul"),
                new Case("[{\"key\":\"p\",\"value\":\"Nw==\"}]", "p=7", "", "--format", "consul"),
                new Case("[{\"key\":\"p\",\"flags\":0,\"value\":\"a b\"}]", "", "--format jsonl"),
                new Case("[{\"key\":\"p\",\"flags\":0,\"value\":\"Nw==\"}]", "p=Nw==", "flags", "--format", "jsonl"));
    }

    static Stream<Case> wholeRows() {
        String[] byId = {"--row-as-json", "--key-column", "id"};
        return Stream.of(
                new Case("id;a;b\n007;\"x\"\"\";\n", "007={\"id\":\"007\",\"a\":\"x\\\"\",\"b\":\"\"}", "", byId),
                new Case(
                        "id,a\n1,x\na,id\ny,2\n",
                        "1={\"id\":\"1\",\"a\":\"x\"}|2={\"a\":\"y\",\"id\":\"2\"}",
                        "joined",
                        byId),
                new Case("a\tb\nc\td\n", "d={\"a\":\"c\",\"b\":\"d\"}", "", "--row-as-json", "--key-column", "2"),
                new Case("{\"id\":\"p\", \"a\":[1.50]}", "p={\"id\":\"p\",\"a\":[1.50]}", "", byId),
                new Case("id,a,a\n1,2,3\n", "", "two columns named \"a\"", byId),
                new Case("id,a,b\n1,2\n", "", "2 columns instead of 3", byId),
                new Case("a,id\nx,1a,id\ny,2\n", "", "end each of them", byId),
                new Case("id,a\n1,2\n", "", "--key-column", "--row-as-json"),
                new Case("id,a\n1,2\n", "", "cannot be combined", "--row-as-json", "--no-header"));
    }

    static Stream<Case> joinedOrSkipped() {
        return Stream.of(
                new Case("p,\"\"\"\n\ufeff7\"\n", "p=\"\n\ufeff7", ""),
                new Case("{\"p\":\"\\\"\ufeff\"}\ufeff{\"q\":8}", "p=\"\ufeff|q=8", "", "--format", "object"),
                new Case("key,value,keyEncoding,encoding\n\"key\",\"value\",,\n", "key=value", "imported as a record"),
                new Case("key,value\np,7key,value\nq,8\n", "", "end each of them"),
                new Case("a: 1\nb: 2\n\nc: 3,4\n", "", "(2 of 3 lines) would be skipped"),
                new Case("#fff white\n#000 black\n", "", "would be skipped"),
                new Case("Stock\nMay\n\np,7\n", "p=7", "", "--skip-lines", "2"),
                new Case("# a\n# b\np,7\n", "p=7", "Skipped lines 1 to 2"));
    }

    @ParameterizedTest
    @ValueSource(strings = {".env", "conf/app.ENV", ".env.local", "app.env.gz", "app.properties"})
    void theNameOfASettingsFileDecidesItsSyntax(String name) throws InterruptedException {
        Imported imported = Imported.of("A=x,y # z\n".getBytes(UTF_8), name);

        assertThat(imported.pairs()).containsExactly(name.endsWith("properties") ? "A=x,y # z" : "A=x,y");
        assertThat(imported.messages()).isEmpty();
    }

    @Test
    void whatPropertiesStoresIsReadBack() throws Exception {
        String alphabet = "au \t\n\r\f\\=:#![]\"\u00e9\ufeff";
        Random random = new Random(1);
        Supplier<String> text = () -> random.ints(6, 0, alphabet.length())
                .mapToObj(i -> alphabet.substring(i, i + 1))
                .collect(Collectors.joining());
        Properties stored = new Properties();
        IntStream.range(0, 1000).forEach(i -> stored.setProperty(text.get(), text.get()));
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        stored.store(file, "note");

        Map<String, String> read = Imported.of(file.toByteArray(), "a.properties").records().stream()
                .collect(Collectors.toMap(r -> r.key().toUtf8(), r -> r.value().toUtf8()));

        assertThat(read).isEqualTo(Map.copyOf(stored));
    }

    @Test
    void plainTextAfterGzipIsRefused() throws Exception {
        InputStream both = new SequenceInputStream(
                new ByteArrayInputStream(gzip("p,7\n".getBytes(UTF_8))),
                new ByteArrayInputStream("q,8\n".getBytes(UTF_8)));

        assertThat(Imported.of(both, "-").messages()).contains("INPUT_MALFORMED", "follows the gzip data");
    }

    @ParameterizedTest
    @MethodSource({"tables", "json", "settings", "consul", "wholeRows", "joinedOrSkipped"})
    void guessesAreReportedAndCanBeOverridden(Case expected) throws InterruptedException {
        Imported imported = Imported.of(expected.input().getBytes(UTF_8), "-", expected.options());

        assertThat(String.join("|", imported.pairs())).as(imported.messages()).isEqualTo(expected.pairs());
        assertThat(imported.refused()).isEqualTo(expected.pairs().isEmpty());
        assertThat(imported.messages()).contains(expected.message());
        assertThat(imported.messages().isEmpty())
                .as(imported.messages())
                .isEqualTo(expected.message().isEmpty());
    }

    @Test
    void anEmptyEtcdResponseHasNoRecords() throws InterruptedException {
        Imported imported = Imported.of("{\"header\":{\"cluster_id\":7}}".getBytes(UTF_8), "-");

        assertThat(imported).isEqualTo(new Imported(List.of(), "", false));
    }

    @Test
    void textThatIsNotUtf8NeedsItsEncodingUnlessExportWritesSuchLines() throws InterruptedException {
        byte[] tsv = "p\tK\u00f6ln\n".getBytes(ISO_8859_1);
        byte[] csv = "p,7\nq,K\u00f6ln\n".getBytes(ISO_8859_1);

        assertThat(Imported.of(tsv, "-").records().get(0).value().size()).isEqualTo(4);
        assertThat(Imported.of(tsv, "-").messages()).contains("Line 1 is not UTF-8", "--encoding");
        assertThat(Imported.of(csv, "-").messages())
                .contains("INPUT_MALFORMED: Line 2 is not valid UTF-8", "--encoding");
        assertThat(Imported.of(csv, "-", "--encoding", "cp1252").pairs()).containsExactly("p=7", "q=K\u00f6ln");
    }

    @Test
    void gzipIsReadToItsLastMemberAndMustBeComplete() throws Exception {
        byte[] first = gzip("p,7\n".getBytes(UTF_8));
        InputStream both = new SequenceInputStream(
                new ByteArrayInputStream(first), new ByteArrayInputStream(gzip("q,8\n".getBytes(UTF_8))));

        assertThat(Imported.of(both, "-").pairs()).containsExactly("p=7", "q=8");
        assertThat(Imported.of(Arrays.copyOf(first, first.length - 4), "-").messages())
                .contains("cannot be read");
    }

    @Test
    void aStreamIsReadBeyondItsPreview() throws InterruptedException {
        String value = "v".repeat(1_000_000);
        for (String row : List.of("k%d\t%s\n", "k%d=%s\n", "k%d,\"%s\"\n")) {
            String rows =
                    IntStream.range(0, 6).mapToObj(i -> row.formatted(i, value)).collect(Collectors.joining());

            assertThat(Imported.of(rows.getBytes(UTF_8), "-").records())
                    .hasSize(6)
                    .allMatch(record -> record.value().size() == value.length());
        }
    }

    @Test
    void anObjectMayHaveMoreFieldsThanARecord() throws InterruptedException {
        int fields = 3 * JsonRecords.MAX_FIELDS;
        String object = IntStream.range(0, fields)
                .mapToObj(i -> "\"k" + i + "\":" + i)
                .collect(Collectors.joining(",", "{", "}"));

        assertThat(Imported.of(object.getBytes(UTF_8), "-").records()).hasSize(fields);
    }

    /** The stream fails where a slow producer would block. */
    @Test
    void aJsonRecordIsPassedOnBeforeTheNextArrives() throws InterruptedException {
        InputStream failing = new InputStream() {
            @Override
            public int read() throws IOException {
                throw new IOException("nothing yet");
            }

            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
                return read();
            }
        };
        byte[] line = "{\"key\":\"p\",\"value\":\"7\"}\n".getBytes(UTF_8);

        assertThat(Imported.of(new SequenceInputStream(new ByteArrayInputStream(line), failing), "-")
                        .pairs())
                .containsExactly("p=7");
    }

    static Stream<List<String>> endless() {
        return Stream.of(
                List.of("p,\"", "x", "8388608"),
                List.of("A=\"", "x\n", "8388608"),
                List.of("p,7", ",", "16384"),
                List.of("{\"p\":\"", "x", "8388608"),
                List.of("{\"p\":[", "\"" + "x".repeat(999) + "\",", "8388608"));
    }

    @ParameterizedTest
    @MethodSource("endless")
    void anEndlessRecordIsRefusedAtAStatedLimit(List<String> startRepeatedLimit) throws InterruptedException {
        String repeated = startRepeatedLimit.get(1);
        String input = startRepeatedLimit.get(0) + repeated.repeat((10 << 20) / repeated.length());
        ByteArrayInputStream in = new ByteArrayInputStream(input.getBytes(UTF_8));

        Imported imported = Imported.of(in, "-");

        assertThat(imported.messages()).contains("INPUT_MALFORMED", startRepeatedLimit.get(2));
        assertThat(in.available()).isPositive();
    }

    private static byte[] gzip(byte[] bytes) throws IOException {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(compressed)) {
            out.write(bytes);
        }
        return compressed.toByteArray();
    }
}
