package io.ringkv.testing.docs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that relative links in the manual, and references to its pages in sources and scripts, resolve. */
final class DocLinksTest {

    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
    private static final Pattern CODE_SPAN = Pattern.compile("`[^`\n]*`");
    private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)[^)]*\\)");
    private static final Pattern ABSOLUTE = Pattern.compile("[a-z]+:.*");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ +(.*)$");
    private static final Pattern PAGE_REFERENCE = Pattern.compile("\\bdocs/[\\w/-]+\\.md\\b(#[\\w-]+)?");

    /** What the archive and the Debian package have of the source tree. */
    private static final List<String> SHIPPED =
            List.of("docs", "conf", "README.md", "CONTRIBUTING.md", "LICENSE", "client/protocol/src/main/proto");

    /** All pages of the manual. */
    static List<Path> pages() throws IOException {
        List<Path> pages = new ArrayList<>(filesBelow("docs"));
        pages.removeIf(file -> !file.toString().endsWith(".md"));
        pages.add(SourceTree.path("README.md"));
        pages.add(SourceTree.path("CONTRIBUTING.md"));
        return pages;
    }

    @Test
    void linksInTheManualResolve() throws IOException {
        List<Path> pages = pages();

        List<String> broken = new ArrayList<>();
        for (Path page : pages) {
            brokenLinks(page).forEach(link -> broken.add(SourceTree.ROOT.relativize(page) + ": " + link));
        }

        assertThat(pages).hasSizeGreaterThan(10);
        assertThat(broken).isEmpty();
    }

    @Test
    void theManualLinksOnlyToFilesThatAreShippedWithIt() throws IOException {
        for (Path page : pages()) {
            for (String link : relativeLinks(page)) {
                Path file = page.resolveSibling(targetOf(page, link).split("#", 2)[0])
                        .normalize();

                assertThat(SHIPPED)
                        .as("%s: %s", page, link)
                        .anyMatch(shipped ->
                                file.startsWith(SourceTree.path(shipped).normalize()));
            }
        }
    }

    @Test
    void sourcesAndScriptsNameExistingPages() throws IOException {
        List<Path> files = new ArrayList<>(filesBelow("client", "ratis-kv", "shard-manager", "tests"));
        files.removeIf(file -> !file.toString().matches(".*\\.(java|proto|sh)"));
        files.addAll(filesBelow("scripts", "conf", ".ci"));

        List<String> broken = new ArrayList<>();
        for (Path file : files) {
            brokenReferences(SourceTree.ROOT, file)
                    .forEach(reference -> broken.add(SourceTree.ROOT.relativize(file) + ": " + reference));
        }

        assertThat(files).hasSizeGreaterThan(500);
        assertThat(broken).isEmpty();
    }

    @Test
    void reportsMissingFilesAndAnchors(@TempDir Path directory) throws IOException {
        Files.writeString(
                directory.resolve("b.md"), "# The `put` call, again\n## Twice\n## Twice\n```\n# comment\n```\n");
        Path page = Files.writeString(directory.resolve("a.md"), """
                # Top
                [ok](b.md) [ok](#top) [ok](b.md#the-put-call-again) [ok](b.md#twice-1) [ok](https://example.org/c.md)
                `[code](c.md)` [`bad`](c.md) [bad](#bottom) [bad](b.md#comment)
                """);

        assertThat(brokenLinks(page)).containsExactly("c.md", "#bottom", "b.md#comment");
    }

    @Test
    void reportsReferencesToMissingPages(@TempDir Path root) throws IOException {
        // Concatenated, because this file is checked too.
        String present = "docs/" + "present.md";
        String missing = "docs/" + "missing.md";
        Files.createDirectory(root.resolve("docs"));
        Files.writeString(root.resolve(present), "# Title\n");
        Path script = Files.writeString(root.resolve("script"), "# See " + present + "#title and " + missing + ".\n");

        assertThat(brokenReferences(root, script)).containsExactly(missing);
    }

    private static List<String> brokenLinks(Path page) throws IOException {
        List<String> broken = new ArrayList<>();
        for (String link : relativeLinks(page)) {
            if (!resolves(page.resolveSibling("."), targetOf(page, link))) {
                broken.add(link);
            }
        }
        return broken;
    }

    private static List<String> relativeLinks(Path page) throws IOException {
        return LINK.matcher(CODE_SPAN.matcher(withoutCodeBlocks(page)).replaceAll(""))
                .results()
                .map(link -> link.group(1))
                .filter(link -> !ABSOLUTE.matcher(link).matches())
                .toList();
    }

    private static String targetOf(Path page, String link) {
        return link.startsWith("#") ? page.getFileName() + link : link;
    }

    private static List<String> brokenReferences(Path root, Path file) throws IOException {
        List<String> broken = new ArrayList<>();
        // References are ASCII, and this charset decodes any file.
        Matcher references = PAGE_REFERENCE.matcher(Files.readString(file, ISO_8859_1));
        while (references.find()) {
            if (!resolves(root, references.group())) {
                broken.add(references.group());
            }
        }
        return broken;
    }

    private static boolean resolves(Path directory, String target) throws IOException {
        String[] fileAndAnchor = target.split("#", 2);
        Path file = directory.resolve(fileAndAnchor[0]);
        if (fileAndAnchor.length == 1) {
            return Files.exists(file);
        }
        return Files.isRegularFile(file) && anchors(file).contains(fileAndAnchor[1]);
    }

    /** The anchors that GitHub generates for the headings of a page. */
    private static Set<String> anchors(Path page) throws IOException {
        Set<String> anchors = new HashSet<>();
        Matcher headings = HEADING.matcher(withoutCodeBlocks(page));
        while (headings.find()) {
            String slug = LINK.matcher(headings.group(1))
                    .replaceAll("")
                    .strip()
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("[^\\p{L}\\p{N}_ -]", "")
                    .replace(' ', '-');
            String anchor = slug;
            for (int repeat = 1; !anchors.add(anchor); repeat++) {
                anchor = slug + "-" + repeat;
            }
        }
        return anchors;
    }

    private static String withoutCodeBlocks(Path page) throws IOException {
        return CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
    }

    /** The files below these directories of the source tree, without build output. */
    private static List<Path> filesBelow(String... directories) throws IOException {
        List<Path> files = new ArrayList<>();
        for (String directory : directories) {
            Files.walkFileTree(SourceTree.path(directory), new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult preVisitDirectory(Path visited, BasicFileAttributes attributes) {
                    return visited.endsWith("target") ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                    files.add(file);
                    return FileVisitResult.CONTINUE;
                }
            });
        }
        return files;
    }
}
