package io.ringkv.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.StringReader;
import java.util.List;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xml.sax.InputSource;

final class PlotTest {
    @Test
    void escapesEveryText() throws Exception {
        Plot plot = new Plot("<title>", "<subtitle> & '\"", 2);
        plot.lines(
                "<lines>",
                "<x>",
                List.of("<1>"),
                List.of(new Plot.Line("<a>", List.of(1.0)), new Plot.Line("]]>", List.of(2.0))));

        String text = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(new InputSource(new StringReader(plot.svg())))
                .getDocumentElement()
                .getTextContent();

        assertThat(text).contains("<title>", "<subtitle> & '\"", "<lines>", "<x>", "<1>", "<a>", "]]>");
    }

    @Test
    void drawsMeasurementsWithoutAnyOperation() {
        Plot plot = new Plot("", "", 1);
        plot.lines("", "", List.of("1"), List.of(new Plot.Line("", List.of(0.0))));

        assertThat(plot.svg()).doesNotContain("NaN", "Infinity");
    }

    @ParameterizedTest
    @CsvSource({"0.7, 0.2", "5, 1", "5.1, 2", "23456, 5 000", "26000, 10 000"})
    void choosesRoundTicks(double most, String step) {
        assertThat(Plot.label(Plot.tickStep(most))).isEqualTo(step);
    }
}
