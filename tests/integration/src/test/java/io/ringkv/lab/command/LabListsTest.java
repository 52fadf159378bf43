package io.ringkv.lab.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.lab.sabotage.Sabotage;
import io.ringkv.lab.schedule.FaultKind;
import io.ringkv.lab.workload.WorkloadKind;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The list commands name every workload, nemesis and sabotage, as text and as JSON. */
final class LabListsTest {
    @Test
    void listNamesEveryWorkloadAndNemesis() {
        assertNames("list", WorkloadKind.values());
        assertNames("list", FaultKind.values());
    }

    @Test
    void sabotagesNamesEveryOne() {
        assertNames("sabotages", Sabotage.values());
    }

    private static void assertNames(String command, Enum<?>[] all) {
        String table = run("lab", command);
        String json = run("lab", command, "-o", "json");
        for (Enum<?> one : all) {
            assertThat(table).containsPattern("(?m)^" + one + " +\\S");
            assertThat(json).containsPattern("\"name\" ?: ?\"" + one + "\"");
        }
    }

    private static String run(String... words) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        assertThat(CommandCall.run(out, out, Map.of(), words)).as("%s", out).isZero();
        return out.toString(StandardCharsets.UTF_8);
    }
}
