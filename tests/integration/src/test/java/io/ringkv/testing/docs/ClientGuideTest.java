package io.ringkv.testing.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import io.ringkv.support.build.BuildVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Checks that the Java examples in the docs match code that the tests compile and run. */
final class ClientGuideTest {
    private static final Path ROOT = SourceTree.ROOT;
    private static final Path GUIDE = ROOT.resolve("docs/guide/client.md");
    private static final Path TESTING = ROOT.resolve("docs/guide/testing.md");
    private static final Path README = ROOT.resolve("README.md");
    private static final String EXAMPLE = "ClientExample.java";

    @Test
    void guideShowsTheExampleAsItIs() throws IOException {
        assertThat(CodeRegions.shownIn(GUIDE))
                .containsExactlyInAnyOrderElementsOf(CodeRegions.of(EXAMPLE).values());
    }

    @Test
    void guideToModellingShowsTheOrderStoreAsItIs() throws IOException {
        assertThat(CodeRegions.shownIn(ROOT.resolve("docs/guide/modelling.md")))
                .containsExactlyElementsOf(CodeRegions.of("OrderStore.java").values());
    }

    @Test
    void readmeShowsTheExampleAsItIs() throws IOException {
        assertThat(CodeRegions.shownIn(README))
                .isSubsetOf(CodeRegions.of(EXAMPLE).values())
                .isNotEmpty();
    }

    @Test
    void guideToTestingShowsATestAsItIs() throws IOException {
        assertThat(CodeRegions.shownIn(TESTING))
                .containsExactlyInAnyOrderElementsOf(
                        CodeRegions.of("SeatsIT.java").values());
    }

    @Test
    void guidesNameTheVersionOfThisBuild() throws IOException {
        String version = "<version>" + BuildVersion.current() + "</version>";
        assertThat(Files.readString(GUIDE)).contains(version);
        assertThat(Files.readString(TESTING)).contains(version);
    }
}
