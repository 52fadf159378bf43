package io.ringkv.gateway.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class KeyListingTest {
    private final TreeSet<Bytes> keys = new TreeSet<>();
    private int reads;

    /** The rows of all pages. Folders are in brackets. */
    private List<String> list(String prefixText, boolean hasFolders) {
        Bytes prefix = Bytes.utf8(prefixText);
        List<String> rows = new ArrayList<>();
        Bytes last = Bytes.empty();
        for (boolean more = true; more; ) {
            KeyListing.Page page = new KeyListing(prefix, hasFolders, start -> read(prefix, start))
                    .after(last)
                    .join();
            for (KeyListing.Row row : page.rows()) {
                last = row.key();
                rows.add(row.isFolder() ? "[" + last.toUtf8() + "]" : last.toUtf8());
            }
            more = page.more();
        }
        return rows;
    }

    private CompletableFuture<KeyListing.Page> read(Bytes prefix, Bytes start) {
        reads++;
        List<KeyListing.Row> rest = keys.tailSet(start).stream()
                .filter(key -> key.startsWith(prefix))
                .map(key -> new KeyListing.Row(key, 1, 1))
                .toList();
        return CompletableFuture.completedFuture(
                new KeyListing.Page(rest.stream().limit(7).toList(), rest.size() > 7));
    }

    @Test
    void aFolderStandsForAllKeysUpToTheNextSlash() {
        List.of("/x", "a", "a/", "a//b", "a/b", "a/c/d", "a/c/e", "a0", "ab/c")
                .forEach(key -> keys.add(Bytes.utf8(key)));

        assertThat(list("", true)).containsExactly("[/]", "a", "[a/]", "a0", "[ab/]");
        assertThat(list("a/", true)).containsExactly("a/", "[a//]", "a/b", "[a/c/]");
        assertThat(list("a/c", false)).containsExactly("a/c/d", "a/c/e");
    }

    @Test
    void pagesListEachFolderOnceWithoutReadingThrough() {
        IntStream.range(0, 120 * 40).forEach(i -> keys.add(Bytes.utf8((100 + i / 40) + "/" + i)));

        assertThat(list("", true))
                .isEqualTo(
                        IntStream.range(100, 220).mapToObj(i -> "[" + i + "/]").toList());
        assertThat(reads).isLessThan(125);
    }
}
