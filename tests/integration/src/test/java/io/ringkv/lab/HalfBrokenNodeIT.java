package io.ringkv.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.common.Prerequisites;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes as processes, with real slow fsyncs and delayed or dropped packets. */
@EnabledOnOs(OS.LINUX)
@Tag("soak")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class HalfBrokenNodeIT {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @Test
    void callsSucceedAtNormalLatencyUnderASlowDiskACutLinkAndAFarNode() {
        assertThat(run("--nemesis degraded-disk,cut-link,far-node --time 90s"))
                .containsPattern("service +ok .* under 3 faults");
    }

    private String run(String flags) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        String words = "lab run --nodes 3 --workload register --seed 1 " + flags + " --out " + directory.resolve("run");
        int code = CommandCall.run(output, output, System.getenv(), words.split(" ", -1));
        String text = output.toString(StandardCharsets.UTF_8);
        Prerequisites.require(!text.contains("skipped: ") && !text.contains("is not possible here"), text);
        assertThat(code).as(text).isZero();
        return text;
    }
}
