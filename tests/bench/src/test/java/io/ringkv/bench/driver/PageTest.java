package io.ringkv.bench.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PageTest {
    private static final String BEGIN = "<!-- bench:day -->\n";
    private static final String END = "<!-- /bench:day -->\n";

    @Test
    void replacesOnlyWhatIsBetweenTheMarkers() {
        assertThat(Page.replace("before\n" + BEGIN + "old\n" + END + "after\n", "day", "$1 new\n"))
                .isEqualTo("before\n" + BEGIN + "\n$1 new\n\n" + END + "after\n");
    }

    @Test
    void refusesMarkersThatAreMissingSwappedOrRepeated() {
        for (String page : List.of(BEGIN, END, END + BEGIN, BEGIN + END + BEGIN + END)) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> Page.replace(page, "day", ""))
                    .withMessageContaining("bench:day");
        }
    }

    @Test
    void thePerformancePageHasAPlaceForEveryTable() throws IOException {
        String page = Files.readString(Path.of("../../docs/reference/performance.md"));

        assertThat(Page.replace(page, Driver.MACHINE, "new machine")).contains("new machine");
        for (String table : Tables.PUBLISHED) {
            assertThat(Page.replace(page, table, "new figures")).contains("new figures");
        }
    }
}
