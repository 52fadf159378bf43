package io.ringkv.lab.run;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.FaultEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tells a lab without a nemesis which faults other labs have injected into its cluster during its run. Each event is a
 * line in the cluster's directory: the wall-clock time in milliseconds, the kind of fault and its words, separated by
 * tabs. Used by one thread.
 */
public final class FaultJournal implements FaultInjector {
    private static final String FILE = "faults.tsv";

    private final Path file;
    private @Nullable Recorder recorder;
    private long originMillis;
    private boolean callersRetry;
    private List<String> problems = List.of();

    public FaultJournal(Path cluster) {
        this.file = cluster.resolve(FILE);
    }

    /** Adds an event to the journal in the directory of a cluster. */
    public static void append(Path cluster, String function, List<String> words) throws IOException {
        List<String> fields = new ArrayList<>(List.of(Long.toString(System.currentTimeMillis()), function));
        fields.addAll(words);
        Files.writeString(
                cluster.resolve(FILE),
                String.join("\t", fields) + "\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    @Override
    public void expectRetries() {
        callersRetry = true;
    }

    @Override
    public void start(Recorder runRecorder) {
        recorder = runRecorder;
        originMillis = System.currentTimeMillis() - TimeUnit.NANOSECONDS.toMillis(runRecorder.nowNanos());
    }

    /** Adds the faults to the history. Their own lab undoes them. */
    @Override
    public void heal() {
        try {
            if (Files.exists(file)) {
                events(Files.readAllLines(file), originMillis, callersRetry)
                        .forEach(Objects.requireNonNull(recorder)::add);
            }
        } catch (IOException | IllegalArgumentException e) {
            problems = List.of("the faults in " + file + " cannot be read: " + e.getMessage());
        }
    }

    @Override
    public void abort() {
        heal();
    }

    @Override
    public List<String> problems() {
        return problems;
    }

    /** Returns the events from the origin of a history on. A fault that was active at that time begins there. */
    static List<FaultEvent> events(List<String> lines, long originMillis, boolean callersRetry) {
        List<FaultEvent> events = new ArrayList<>();
        for (String line : lines) {
            if (!line.matches("\\d{1,15}\t.+")) {
                throw new IllegalArgumentException("a line does not begin with a time and a kind of fault");
            }
            List<String> fields = List.of(line.split("\t", -1));
            List<String> words = fields.stream()
                    .skip(2)
                    .filter(word -> callersRetry || !word.equals(FaultEvent.TOLERATED))
                    .toList();
            long nanos = TimeUnit.MILLISECONDS.toNanos(Long.parseLong(fields.get(0)) - originMillis);
            FaultEvent event = new FaultEvent(nanos, fields.get(1), Datum.ofTexts(words));
            if (nanos >= 0) {
                if (events.isEmpty() && event.isUndoing()) {
                    events.add(new FaultEvent(0, event.function().replace(FaultEvent.UNDONE, ""), event.value()));
                }
                events.add(event);
            }
        }
        return events;
    }
}
