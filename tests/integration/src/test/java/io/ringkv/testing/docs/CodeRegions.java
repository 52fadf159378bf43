package io.ringkv.testing.docs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The code that documents show, and the marked regions of sources that it must be equal to. */
final class CodeRegions {
    private static final Path SOURCES = Path.of("src/test/java/io/ringkv/testing/docs");
    private static final Pattern BLOCK = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);
    private static final Pattern REGION =
            Pattern.compile("^ *// region (\\S+)\n(.*?)^ *// endregion$", Pattern.DOTALL | Pattern.MULTILINE);

    private CodeRegions() {}

    /** The Java of a document, block by block. */
    static List<String> shownIn(Path document) throws IOException {
        List<String> blocks = new ArrayList<>();
        Matcher matcher = BLOCK.matcher(Files.readString(document));
        while (matcher.find()) {
            blocks.add(matcher.group(1));
        }
        return blocks;
    }

    /** The regions of a source in this package, by name, without their indentation. */
    static Map<String, String> of(String source) throws IOException {
        Map<String, String> regions = new LinkedHashMap<>();
        Matcher matcher = REGION.matcher(Files.readString(SOURCES.resolve(source)));
        while (matcher.find()) {
            // Without its last line break: an empty last line would count as one without indentation.
            regions.put(matcher.group(1), matcher.group(2).stripTrailing().stripIndent() + "\n");
        }
        return regions;
    }
}
