package io.ringkv.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ProgressLineTest {
    private static final long SECOND = 1_000_000_000L;

    private final List<String> printed = new ArrayList<>();

    @Test
    void tellsPartRateAndTimeLeft() {
        ProgressLine bar = new ProgressLine("import", 1000, true, 0, printed::add);

        assertThat(bar.transferText(100, 250, SECOND))
                .isEqualTo("import  [######------------------]  25 %  100 records  250 B  100/s");
        assertThat(bar.transferText(1000, 500, 10 * SECOND)).endsWith("100/s  10.0 s left");
    }

    @Test
    void drawsFiveTimesASecondOnATerminalAndWipesItsLine() {
        ProgressLine bar = new ProgressLine("export", 0, true, 0, printed::add);

        bar.update(1, 1, SECOND / 10);
        assertThat(printed).isEmpty();
        bar.update(1, 1, SECOND / 4);
        bar.end();
        assertThat(printed).hasSize(2).allMatch(text -> text.startsWith("\r"));
    }

    @Test
    void writesALineEveryTenSecondsElsewhere() {
        ProgressLine bar = new ProgressLine("export", 0, false, 0, printed::add);

        bar.update(1, 1, 5 * SECOND);
        bar.update(2, 2, 10 * SECOND);
        bar.update(3, 3, 11 * SECOND);
        bar.end();

        assertThat(printed).hasSize(1).allMatch(text -> text.endsWith("\n"));
    }

    @Test
    void showsCountedPartsAtOnceAndThenEveryTenSecondsElsewhere() {
        ProgressLine line = new ProgressLine(false, printed::add);

        line.show(1, 4, "first", SECOND);
        line.show(2, 4, "second", 2 * SECOND);
        line.show(3, 4, "third", 11 * SECOND);

        assertThat(printed)
                .containsExactly(
                        "[######------------------]  25 %  first\n", "[##################------]  75 %  third\n");
    }
}
