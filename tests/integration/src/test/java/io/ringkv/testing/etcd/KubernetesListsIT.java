package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Rotation;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A real kube-apiserver with many objects; {@code -Dringkv.kubernetes.objects} sets their number. */
@Tag("soak")
@EnabledOnOs(OS.LINUX)
final class KubernetesListsIT {
    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void noListFailsAndNoEventIsLostInARollingRestart(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root)
            throws InterruptedException {
        int objects = Integer.getInteger("ringkv.kubernetes.objects", Rotation.rounds(100_000, 10_000));

        String output = KubernetesIT.runScript(root, "kubernetes-lists", Integer.toString(objects));

        System.out.println(output);
        assertThat(output).contains("after the restart of n3", "lists have all " + objects + " Secrets");
    }
}
