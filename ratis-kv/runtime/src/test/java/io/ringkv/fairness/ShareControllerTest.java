package io.ringkv.fairness;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

/**
 * Transcripts of the controller. Left of the arrow is a window: its milliseconds, the requests per second of the
 * busiest keyspace and of the others, how many keyspaces are held, and the number and the milliseconds of the others'
 * writes. Right of it are the verdict, the state, the limit in requests per second, and the usual milliseconds of a
 * write.
 */
class ShareControllerTest {
    private static void assertTranscript(String expected) {
        ShareController controller = new ShareController();
        StringBuilder actual = new StringBuilder();
        for (String line : expected.lines().toList()) {
            String input = line.substring(0, line.indexOf("->"));
            ShareController.Verdict verdict = controller.observe(windowOf(input));
            Latencies write = new Latencies();
            write.add(Latencies.WRITES, 0);
            double limit = controller.limit() * 1e9 / Work.REQUEST;
            actual.append(String.format(
                    Locale.ROOT,
                    "%s-> %s %s %s %.2f\n",
                    input,
                    verdict,
                    controller.state(),
                    Double.isInfinite(limit) ? "-" : Math.round(limit),
                    controller.usualNanos(write) / 1e6));
        }
        assertThat(actual.toString()).isEqualTo(expected);
    }

    private static ShareController.Window windowOf(String input) {
        List<Double> values = Splitter.on(' ')
                .omitEmptyStrings()
                .splitToStream(input)
                .map(Double::valueOf)
                .toList();
        Latencies others = new Latencies();
        for (int write = 0; write < values.get(4); write++) {
            others.add(Latencies.WRITES, values.get(5) * 1e6);
        }
        return new ShareController.Window(
                Math.round(values.get(0) * 1e6),
                values.get(1) * Work.REQUEST / 1e9,
                values.get(3).longValue(),
                others,
                others,
                values.get(2) * Work.REQUEST / 1e9);
    }

    @Test
    void aFloodIsCutAfterTwoSlowWindowsAndFreedOnceItIsAlone() {
        assertTranscript("""
                 100   100 100 0 10  2 -> CALM FREE - 2.00
                 100 16000 100 0 10  9 -> SLOW SUSPECT - 2.00
                 100 16000 100 0 10  2 -> HEALTHY FREE - 2.00
                 100 16000 100 0 10  9 -> SLOW SUSPECT - 2.00
                 100 16000 100 0 10  9 -> SLOW LIMITED 9600 2.00
                 100  9600 100 1 10  4 -> SLOW LIMITED 5760 2.00
                 100  5760 100 1 10  3 -> HEALTHY LIMITED 6048 2.00
                 100  6048 100 1  3  9 -> OPEN LIMITED 6048 2.00
                 200  6048 100 1  6  3 -> HEALTHY LIMITED 6350 2.00
                1900  6350   0 1  0  0 -> OPEN LIMITED 6350 2.00
                2000  6350   0 1  0  0 -> ALONE FREE - 2.00
                 100 16000   0 0  0  0 -> ALONE FREE - 2.00
                """);
    }

    @Test
    void theLimitStopsAtAnEighthAndTheLatencyThereBecomesUsual() {
        assertTranscript("""
                100   100  100 0 10  2 -> CALM FREE - 2.00
                100 16000  100 0 10 10 -> SLOW SUSPECT - 2.00
                100 16000  100 0 10 10 -> SLOW LIMITED 9600 2.00
                100  4000  100 1 10 10 -> SLOW LIMITED 2400 2.00
                100  2400  100 1 10 10 -> SLOW LIMITED 2000 2.00
                100  2000  100 1 10 10 -> SLOW LIMITED 2000 2.25
                100  2000 3000 1 10 10 -> SLOW LIMITED 3000 2.49
                """);
    }

    @Test
    void theLimitEndsAboveTwiceTheFormerRate() {
        assertTranscript("""
                100  100  100 0 10 2 -> CALM FREE - 2.00
                100 1000  100 0 10 9 -> SLOW SUSPECT - 2.00
                100 1000  100 0 10 9 -> SLOW LIMITED 600 2.00
                100  600  100 1 10 9 -> SLOW LIMITED 500 2.00
                100  500 1920 1 10 9 -> SLOW LIMITED 1920 2.22
                100 1920  100 1 10 3 -> HEALTHY LIMITED 2016 2.22
                100 2016  100 1 10 3 -> HEALTHY FREE - 2.22
                """);
    }

    @Test
    void theUsualLatencyForgetsAColdStartQuicklyAndRisesSlowlyUnderLoad() {
        assertTranscript("""
                100  100 100 0 10 100 -> CALM FREE - 100.00
                100  100 100 0 10   4 -> CALM FREE - 76.00
                100  100 100 0 10  60 -> CALM FREE - 75.00
                100  100 100 0 10  91 -> CALM FREE - 76.00
                100 9000 100 0 10  92 -> HEALTHY FREE - 76.25
                """);
    }
}
