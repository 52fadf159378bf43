package io.ringkv.cli.bench;

import com.google.common.xml.XmlEscapers;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Locale;

/** Draws a grid of line charts as one SVG image. Axes are linear and start at zero. Not thread-safe. */
public final class Plot {
    private static final int MARGIN = 20;
    private static final int HEADING = 64;
    private static final int PANEL_WIDTH = 440;
    private static final int PANEL_HEIGHT = 230;
    private static final List<String> COLORS = List.of("#0072b2", "#d55e00", "#009e73");

    private final StringBuilder body = new StringBuilder();
    private final int columns;
    private int panels;

    /** A line with one value for each position on the x axis. */
    public record Line(String name, List<Double> values) {}

    /** Begins an image whose panels fill rows of the given number of columns. */
    public Plot(String title, String subtitle, int columns) {
        this.columns = columns;
        heading(MARGIN, 28, 17, title);
        text(MARGIN, 48, "start", subtitle);
    }

    /** Adds a line chart whose x positions are evenly spaced. */
    public void lines(String title, String xTitle, List<String> positions, List<Line> lines) {
        double left = 56;
        double width = PANEL_WIDTH - left - 24;
        double bottom = PANEL_HEIGHT - 52;
        double height = bottom - 34;
        double slot = width / positions.size();
        double most = lines.stream()
                .flatMap(line -> line.values().stream())
                .mapToDouble(Double::doubleValue)
                .max()
                .orElse(0);
        double step = tickStep(most);
        int ticks = Math.max(1, (int) Math.ceil(most / step));
        beginPanel(title);
        for (int tick = 0; tick <= ticks; tick++) {
            double y = bottom - height * tick / ticks;
            stroke(left, y, left + width, y, tick == 0 ? "#555" : "#e3e6e9");
            text(left - 6, y + 4, "end", label(tick * step));
        }
        for (int i = 0; i < positions.size(); i++) {
            text(left + slot * (i + 0.5), bottom + 16, "middle", positions.get(i));
        }
        text(left + width / 2, bottom + 33, "middle", xTitle);
        for (int n = 0; n < lines.size(); n++) {
            String color = COLORS.get(n % COLORS.size());
            List<Double> values = lines.get(n).values();
            double previous = 0;
            for (int i = 0; i < values.size(); i++) {
                double x = left + slot * (i + 0.5);
                double y = bottom - height * values.get(i) / (ticks * step);
                if (i > 0) {
                    stroke(x - slot, previous, x, y, color);
                }
                dot(x, y, color);
                previous = y;
            }
            if (lines.size() > 1) {
                double x = left + width - 50 * (lines.size() - n);
                dot(x + 8, 14, color);
                text(x + 16, 18, "start", lines.get(n).name());
            }
        }
        body.append("</g>\n");
    }

    /** The image, on a white background so that it can be read on a dark page too. */
    public String svg() {
        int width = 2 * MARGIN + columns * PANEL_WIDTH;
        int height = HEADING + (panels + columns - 1) / columns * PANEL_HEIGHT;
        return "<svg xmlns='http://www.w3.org/2000/svg' width='" + width + "' height='" + height + "' viewBox='0 0 "
                + width + " " + height + "' font-family='sans-serif' font-size='12' fill='#222'>\n"
                + "<rect width='100%' height='100%' fill='#fff'/>\n" + body + "</svg>\n";
    }

    /** The smallest of 1, 2 or 5 times a power of ten that reaches the value in at most five steps. */
    static double tickStep(double most) {
        if (most <= 0) {
            return 1;
        }
        double power = Math.pow(10, Math.floor(Math.log10(most / 5)));
        double least = most / 5 / power;
        return power * (least <= 1 ? 1 : least <= 2 ? 2 : least <= 5 ? 5 : 10);
    }

    /** Three significant digits, with thousands separated by spaces. */
    public static String label(double value) {
        BigDecimal rounded = BigDecimal.valueOf(value).round(new MathContext(3));
        return value >= 1000
                ? String.format(Locale.ROOT, "%,.0f", rounded).replace(',', ' ')
                : rounded.stripTrailingZeros().toPlainString();
    }

    private void beginPanel(String title) {
        int x = MARGIN + panels % columns * PANEL_WIDTH;
        int y = HEADING + panels / columns * PANEL_HEIGHT;
        panels++;
        body.append("<g transform='translate(" + x + "," + y + ")'>\n");
        heading(0, 18, 13, title);
    }

    private void heading(int x, int y, int size, String text) {
        body.append("<text x='" + x + "' y='" + y + "' font-size='" + size + "' font-weight='bold'>" + escape(text)
                + "</text>\n");
    }

    private void text(double x, double y, String anchor, String text) {
        body.append(String.format(
                Locale.ROOT, "<text x='%.1f' y='%.1f' text-anchor='%s'>%s</text>\n", x, y, anchor, escape(text)));
    }

    private void stroke(double x1, double y1, double x2, double y2, String color) {
        body.append(String.format(
                Locale.ROOT,
                "<line x1='%.1f' y1='%.1f' x2='%.1f' y2='%.1f' stroke='%s' stroke-width='1.5'/>\n",
                x1,
                y1,
                x2,
                y2,
                color));
    }

    private void dot(double x, double y, String color) {
        body.append(String.format(Locale.ROOT, "<circle cx='%.1f' cy='%.1f' r='3.5' fill='%s'/>\n", x, y, color));
    }

    private static String escape(String text) {
        return XmlEscapers.xmlContentEscaper().escape(text);
    }
}
