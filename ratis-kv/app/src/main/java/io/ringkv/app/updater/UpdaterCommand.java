package io.ringkv.app.updater;

import io.ringkv.app.kubernetes.PodAccount;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.RingKvTask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv updater}. */
@Command(
        name = "updater",
        description = {
            "Replace the outdated pods of a Kubernetes StatefulSet, one at a time.",
            "The Helm chart runs it in a pod. It uses that pod's service account and namespace, and runs until it is stopped."
        },
        footer = {"", "Example:", "  ringkv updater ringkv --ready-file /tmp/updated"})
public final class UpdaterCommand extends RingKvTask {
    private static final long BUSY_PAUSE_MILLIS = 2_000;
    private static final long IDLE_PAUSE_MILLIS = 10_000;

    @Parameters(index = "0", paramLabel = "NAME", description = "The StatefulSet of the nodes.")
    private String name = "";

    @Option(
            names = "--rollout",
            paramLabel = "ID",
            description = "Act only while the StatefulSet has this annotation ringkv.io/rollout.")
    private @Nullable String rollout;

    @Option(
            names = "--ready-file",
            paramLabel = "FILE",
            description = "Keep this file only while all pods are up to date and available.")
    private @Nullable Path readyFile;

    @Option(names = "--observe", description = "Read only the StatefulSet, and replace no pod.")
    private boolean observe;

    @Override
    protected int run(Console console) throws IOException, InterruptedException {
        refuseIf(!name.matches("[a-z0-9][-a-z0-9.]*"), "'" + name + "' is not the name of a StatefulSet");
        setReady(false); // the file outlasts a restart of the container
        Updater updater = new Updater(new PodAccount(context().environment()), name, rollout, observe);
        String said = "";
        while (true) {
            Updater.Progress progress = updater.step();
            setReady(progress.isDone());
            if (!progress.text().equals(said)) {
                said = progress.text();
                console.say(context().clock().instant().truncatedTo(ChronoUnit.SECONDS) + " " + said);
            }
            Thread.sleep(progress.isDone() ? IDLE_PAUSE_MILLIS : BUSY_PAUSE_MILLIS);
        }
    }

    private void setReady(boolean isReady) throws IOException {
        if (readyFile != null && isReady) {
            Files.writeString(readyFile, "");
        } else if (readyFile != null) {
            Files.deleteIfExists(readyFile);
        }
    }
}
