package io.ringkv.lab.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.FaultEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FaultJournalTest {
    private static final List<String> LINES =
            List.of("100\tpause\tn1\tn2", "200\tpause-undone\tn1\tn2", "300\tkill\tn3\ttolerated");

    private final Recorder recorder = new Recorder(1_000);

    @TempDir
    Path cluster;

    private static FaultEvent event(long millis, String function, String... words) {
        return new FaultEvent(millis * 1_000_000, function, Datum.ofTexts(List.of(words)));
    }

    @Test
    void faultsOfEarlierRunsAreLeftOut() {
        assertThat(FaultJournal.events(LINES, 250, true)).containsExactly(event(50, "kill", "n3", "tolerated"));
    }

    @Test
    void aFaultThatWasAlreadyActiveBeginsWithTheHistory() {
        assertThat(FaultJournal.events(LINES, 150, true))
                .startsWith(event(0, "pause", "n1", "n2"), event(50, "pause-undone", "n1", "n2"));
    }

    @Test
    void callersThatDoNotRetryTolerateNoCrash() {
        assertThat(FaultJournal.events(LINES, 250, false)).containsExactly(event(50, "kill", "n3"));
    }

    @Test
    void theHistoryGetsWhatAnotherLabAppends() throws IOException {
        FaultJournal journal = new FaultJournal(cluster);
        journal.start(recorder);
        FaultJournal.append(cluster, "slow", List.of("64 kbit", "n1"));
        journal.heal();

        assertThat(journal.problems()).isEmpty();
        assertThat(recorder.history().faults())
                .extracting(FaultEvent::value)
                .containsExactly(Datum.ofTexts(List.of("64 kbit", "n1")));
    }

    @Test
    void aDamagedJournalIsAProblemOfTheRun() throws IOException {
        Files.writeString(cluster.resolve("faults.tsv"), "17");
        FaultJournal journal = new FaultJournal(cluster);
        journal.start(recorder);
        journal.heal();

        assertThat(journal.problems()).singleElement().asString().contains("faults.tsv cannot be read");
    }
}
