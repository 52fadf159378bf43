package io.ringkv.testing.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Prerequisites;
import io.ringkv.common.Rotation;
import io.ringkv.common.SourceTree;
import io.ringkv.testing.process.CommandRun;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Builds the image, and runs containers and the chart's pods from it. */
@Tag("system")
@Tag("exclusive")
@EnabledOnOs(OS.LINUX)
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class ImageIT {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    void aContainerServesItsPublishedPortAndKeepsItsData() throws InterruptedException {
        passes("image node");
    }

    @Test
    void noUpgradeOrRollbackOfTheChartLosesAMajorityOrANode() throws InterruptedException {
        passes("faults/helm-chart upgrades");
    }

    @Test
    void theChartFitsAQuotaWaitsForItsNodesAndKeepsItsVolumes() throws InterruptedException {
        passes("faults/helm-chart platform");
    }

    @Test
    @Tag("soak")
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void noWriteIsLostInAnUpgradeFrom07AndItsRollback() throws InterruptedException {
        passes("faults/helm-chart from-07");
    }

    @Test
    @Tag("soak")
    void noCallFailsWhileAllPodsAreEmptiedAndUpgraded() throws InterruptedException {
        passes("faults/helm-chart rolling");
    }

    @Test
    @Tag("soak")
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void theProceduresOfTheManualWork() throws InterruptedException {
        List<String> scripts = List.of(
                "faults/helm-chart scale-in",
                "faults/helm-chart restore",
                "faults/helm-chart template",
                "faults/helm-chart lost-volume",
                "faults/helm-chart manifest",
                "image compose");
        for (String script : Rotation.share(scripts, 1)) {
            passes(script);
        }
    }

    private void passes(String script) throws InterruptedException {
        Prerequisites.require(System.getProperty("user.name").equals("root"), "the image is built and run as root");
        List.of("buildah", "debootstrap", "docker-compose", "helm", "kube-apiserver")
                .forEach(Prerequisites::program);
        String source = SourceTree.ROOT.toAbsolutePath().toString();
        String command = UnpackedPackage.BUILD + "IMAGE_PACKAGE=$package exec \"$SOURCE\"/scripts/" + script;
        try (CommandRun run = CommandRun.start(
                directory, Map.of("SOURCE", source, "TMPDIR", directory.toString()), List.of("bash", "-c", command))) {
            assertThat(run.scriptExitCode()).as(run.said()).isZero();
            System.out.println(run.out());
            assertThat(run.out()).contains(" is ok");
        }
    }
}
