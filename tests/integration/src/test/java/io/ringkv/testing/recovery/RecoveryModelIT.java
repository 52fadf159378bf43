package io.ringkv.testing.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Seeds;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plays seeded {@linkplain Story stories} against real nodes and a model of the manual. After each command that
 * restores or undoes, the store equals the model, or the command has failed for a known cause and named what is
 * missing.
 */
@Tag("system")
final class RecoveryModelIT {
    /** A story mostly waits for elections and timers. */
    private static final int PARALLEL_STORIES = 3;

    private static final int REPORTS_SHOWN = 3;

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void everyRecoveryDoesWhatItSaysOrSaysThatItCannot(@TempDir Path directory) throws Exception {
        List<Callable<Report>> stories = seeds().<Callable<Report>>mapToObj(seed -> () -> {
                    Report report = Story.play(seed, directory.resolve(Long.toString(seed)));
                    System.out.println(report.broken().isEmpty() ? "Seed " + seed + " passed" : report);
                    return report;
                })
                .toList();
        List<Report> failed = new ArrayList<>();
        Map<Guarantee, List<Long>> seedsByGuarantee = new EnumMap<>(Guarantee.class);
        ExecutorService threads = Executors.newFixedThreadPool(PARALLEL_STORIES);
        try {
            for (Future<Report> story : threads.invokeAll(stories)) {
                Report report = story.get();
                report.broken()
                        .forEach(broken -> seedsByGuarantee
                                .computeIfAbsent(broken, first -> new ArrayList<>())
                                .add(report.seed));
                if (!report.broken().isEmpty()) {
                    failed.add(report);
                }
            }
        } finally {
            threads.shutdownNow();
        }

        assertThat(failed)
                .withFailMessage(() -> failed.size() + " of " + stories.size() + " seeds failed:\n"
                        + Stream.concat(
                                        seedsByGuarantee.entrySet().stream(),
                                        failed.stream().limit(REPORTS_SHOWN))
                                .map(Object::toString)
                                .collect(Collectors.joining("\n")))
                .isEmpty();
    }

    private static LongStream seeds() {
        Long only = Long.getLong("ringkv.recovery.seed");
        Integer count = Integer.getInteger("ringkv.recovery.seeds");
        if (only != null) {
            return LongStream.of(only);
        }
        return LongStream.of(count == null ? Seeds.of(60) : Seeds.exactly(count));
    }
}
