package io.ringkv.testing.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks the list of Ratis' defects in docs/internals/ratis.md against the tests that are marked {@link RatisDefect}.
 */
final class RatisPageTest {
    private static final String PACKAGE = RatisPageTest.class.getPackageName();
    private static final Pattern ITEM = Pattern.compile("(?m)^(?:### |\\| )(\\d+)(?:\\.| \\|) ");
    private static final Pattern CLASSIFICATION = Pattern.compile("(?m)^\\| ([A-Z][^|]*) \\| ([\\d, ]+) \\|$");
    private static final Pattern TEST_ROW = Pattern.compile("(?m)^\\| (\\d+) \\| `(\\w+#\\w+)` \\|$");
    private static final Pattern CLASS_NAME = Pattern.compile("\\b([A-Z][a-z]+){2,}\\b");

    @Test
    void everyItemIsClassifiedOnce() {
        List<Integer> items = Stream.of("Defects with a failure scenario", "Further defects and behaviours")
                .flatMap(heading -> ITEM.matcher(section(heading)).results())
                .map(match -> Integer.valueOf(match.group(1)))
                .toList();

        assertThat(items).doesNotHaveDuplicates();
        assertThat(page()).contains("these " + items.size() + " items");
        assertThat(itemsThatGuard("")).containsExactlyInAnyOrderElementsOf(items);
    }

    @Test
    void everySafetyItemNamesATest() {
        List<Integer> safety = itemsThatGuard("Safety");

        assertThat(safety).isNotEmpty();
        assertThat(namedTests().map(match -> Integer.valueOf(match.group(1)))).containsAll(safety);
    }

    @Test
    void thePageNamesExactlyTheTestsThatExist() throws Exception {
        List<Method> tests = markedTests();

        assertThat(tests).allMatch(test -> test.isAnnotationPresent(Test.class));
        assertThat(namedTests().map(match -> match.group(1) + " " + match.group(2)))
                .containsExactlyInAnyOrderElementsOf(tests.stream()
                        .map(test -> test.getAnnotation(RatisDefect.class).item() + " "
                                + test.getDeclaringClass().getSimpleName() + "#" + test.getName())
                        .toList());
    }

    @Test
    void workaroundsHaveTheClassNamesOfThePage() throws Exception {
        String page = page();

        assertThat(markedTests().stream()
                        .map(test -> test.getAnnotation(RatisDefect.class).workaround())
                        .flatMap(workaround -> CLASS_NAME.matcher(workaround).results())
                        .map(MatchResult::group))
                .isNotEmpty()
                .allMatch(name -> page.contains("`" + name + "`") || page.contains("`" + name + "."));
    }

    @Test
    void failureNamesTheItemAndItsWorkaround() throws Exception {
        RatisDefect defect = markedTests().get(0).getAnnotation(RatisDefect.class);
        Throwable failure = new IOException("refused");

        assertThat(RatisDefect.NameTheWorkaround.explain(defect, failure))
                .hasMessageContainingAll("Item " + defect.item() + " ", defect.workaround(), "refused")
                .hasCause(failure);
    }

    private static List<Integer> itemsThatGuard(String prefix) {
        return CLASSIFICATION
                .matcher(section("What the workarounds guard"))
                .results()
                .filter(row -> row.group(1).startsWith(prefix))
                .flatMap(row -> Pattern.compile(", ").splitAsStream(row.group(2)))
                .map(Integer::valueOf)
                .toList();
    }

    private static Stream<MatchResult> namedTests() {
        return TEST_ROW.matcher(section("Tests on bare Ratis")).results();
    }

    private static List<Method> markedTests() throws IOException, ClassNotFoundException {
        List<Method> tests = new ArrayList<>();
        Path sources = SourceTree.path("tests/integration/src/test/java/" + PACKAGE.replace('.', '/'));
        try (DirectoryStream<Path> files = Files.newDirectoryStream(sources, "*IT.java")) {
            for (Path file : files) {
                String name = file.getFileName().toString().replace(".java", "");
                Class<?> type = Class.forName(PACKAGE + "." + name, false, RatisPageTest.class.getClassLoader());
                Arrays.stream(type.getDeclaredMethods())
                        .filter(method -> method.isAnnotationPresent(RatisDefect.class))
                        .forEach(tests::add);
            }
        }
        return tests;
    }

    private static String section(String heading) {
        Matcher section = Pattern.compile("(?ms)^## " + Pattern.quote(heading) + "$(.*?)(?=^## |\\z)")
                .matcher(page());
        assertThat(section.find()).as("the page has the section '%s'", heading).isTrue();
        return section.group(1);
    }

    private static String page() {
        try {
            return Files.readString(SourceTree.path("docs/internals/ratis.md"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
