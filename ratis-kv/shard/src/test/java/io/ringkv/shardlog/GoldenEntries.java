package io.ringkv.shardlog;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Entries as earlier builds wrote them, with what apply made of them. The file is only ever appended to: a changed line
 * would mean that a replica of this release differs from one of another.
 *
 * <p>Form: {@code # comment}; {@code history NAME} starts again from an empty shard; {@code entry NAME HEX}, followed
 * by one {@code outcome ...} per operation and optionally by the {@code digest} of the state.
 */
public final class GoldenEntries {

    private GoldenEntries() {}

    /**
     * One golden entry.
     *
     * @param isFirst whether it applies to an empty shard
     * @param outcomes the outcomes of its operations, as text
     * @param digest of the state after the entry, if it was recorded
     */
    public record Golden(
            String name,
            boolean isFirst,
            byte[] bytes,
            List<String> outcomes,
            @Nullable String digest) {}

    /** For {@code @MethodSource}. */
    public static final String LEVELS = "io.ringkv.shardlog.GoldenEntries#levels";

    /** The levels whose logs were recorded as bytes. Later ones have the text form of {@code GoldenScript}. */
    public static IntStream levels() {
        return IntStream.of(1, 2, 3);
    }

    /** The entries of a level, in log order. */
    public static List<Golden> ofLevel(int level) throws IOException {
        List<Golden> entries = new ArrayList<>();
        String history = "level " + level;
        int index = 0;
        for (String line : lines(level)) {
            String rest = line.substring(line.indexOf(' ') + 1);
            if (line.startsWith("history ")) {
                history = rest;
                index = 0;
            } else if (line.startsWith("entry ")) {
                index++;
                int nameEnd = rest.lastIndexOf(' ');
                String name = history + ", entry " + index + ": " + rest.substring(0, nameEnd);
                byte[] bytes = HexFormat.of().parseHex(rest.substring(nameEnd + 1));
                entries.add(new Golden(name, index == 1, bytes, new ArrayList<>(), null));
            } else if (line.startsWith("outcome ")) {
                entries.get(entries.size() - 1).outcomes().add(rest);
            } else if (line.startsWith("digest ")) {
                Golden last = entries.remove(entries.size() - 1);
                entries.add(new Golden(last.name(), last.isFirst(), last.bytes(), last.outcomes(), rest));
            }
        }
        return entries;
    }

    private static List<String> lines(int level) throws IOException {
        String name = "golden-level-" + level + ".txt";
        try (InputStream in = GoldenEntries.class.getResourceAsStream(name)) {
            if (in == null) {
                throw new IOException("no resource " + name);
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        }
    }
}
