package io.ringkv.bench.driver;

/** Edits the performance page, in which each table stands between two marker lines. Stateless. */
final class Page {
    private Page() {}

    /**
     * Returns the page with new text between a table's markers; throws IllegalArgumentException unless it has one pair.
     */
    static String replace(String page, String table, String text) {
        String begin = "<!-- bench:" + table + " -->\n";
        String end = "<!-- /bench:" + table + " -->";
        int from = page.indexOf(begin);
        int to = page.indexOf(end);
        if (from < 0 || to < from || from != page.lastIndexOf(begin) || to != page.lastIndexOf(end)) {
            throw new IllegalArgumentException(
                    "the page must have the lines " + begin.strip() + " and " + end + " once, in this order");
        }
        return page.substring(0, from) + begin + "\n" + text + "\n" + page.substring(to);
    }
}
