package io.ringkv.lab.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.lab.run.LoadOptions;
import io.ringkv.lab.run.RunPlan;
import io.ringkv.lab.schedule.FaultKind;
import io.ringkv.lab.schedule.FaultSchedule;
import io.ringkv.lab.schedule.Target;
import io.ringkv.lab.workload.WorkloadKind;
import io.ringkv.testing.fuzz.DamagedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a run leaves is enough to do it again. */
final class PlanDocumentTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @Test
    void isReadAsItWasWrittenWithAllKindsOfFaults() throws IOException {
        PlanDocument document = document("first");
        document.write(directory);

        assertThat(PlanDocument.read(directory, "second")).isEqualTo(document("second"));
    }

    private static PlanDocument document(String name) {
        Duration hour = Duration.ofHours(1);
        LoadOptions load = new LoadOptions(16, 2, 12.5, Duration.ofSeconds(5), -7);
        return new PlanDocument(
                new RunPlan(WorkloadKind.BATCH, load, hour, 30, name, 1_000),
                5,
                "h:1",
                "/a cluster",
                FaultSchedule.plan(
                        Arrays.asList(FaultKind.values()), EnumSet.allOf(Target.class), -7, hour.toMillis(), 0),
                "no-barrier",
                true,
                true);
    }

    @Test
    void whatIsDamagedIsReadOrRefused() throws IOException {
        document("first").write(directory);
        DamagedFile.assertReadOrRefused(
                directory.resolve("run.json"),
                () -> assertThat(PlanDocument.read(directory, "x").schedule()).isNotNull());
    }

    @Test
    void whatIsNoPlanIsRefused() throws IOException {
        assertThatThrownBy(() -> PlanDocument.read(directory, "x")).hasMessageContaining("There is no run");
        for (String text : new String[] {"", "[]", "{}", "{\"workload\": \"register\"", "{\"seed\": 1}"}) {
            Files.writeString(directory.resolve("run.json"), text);
            assertThatThrownBy(() -> PlanDocument.read(directory, "x"))
                    .as(text)
                    .hasMessageContaining("is not the plan of a run");
        }
    }
}
