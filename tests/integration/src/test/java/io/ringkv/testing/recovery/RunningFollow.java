package io.ringkv.testing.recovery;

import io.ringkv.support.archive.Archive;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A {@code backup follow} that runs beside all steps of a story, with an archive of its own. */
final class RunningFollow implements AutoCloseable {
    private final Run run;
    private final Path archive;
    private final Site.Command command;

    RunningFollow(Run run) {
        this.run = run;
        this.archive = run.directory.resolve("running-archive");
        run.step("backup follow runs from now on");
        this.command = run.site.start(List.of("backup", "follow", archive.toString(), "--point-every", "1s"), () -> {});
    }

    private int lastPoint() {
        List<Archive.Listed> points = Files.isDirectory(archive.resolve("points"))
                ? Archive.open(archive).list()
                : List.of();
        return points.isEmpty() ? 0 : points.get(points.size() - 1).number();
    }

    /**
     * A point that is written from now on may still be of an earlier cut, so this waits for one that has the model's
     * state.
     */
    void awaitModel() {
        run.step("wait for a point of the running follow");
        Contents expected = run.model.contents.withoutLeasedKeys();
        int before = lastPoint();
        try {
            Site.await(
                    "a point with the model's state",
                    () -> command.hasEnded() || (lastPoint() > before && expected.equals(Contents.of(archive))));
        } catch (IllegalStateException late) {
            run.require(lastPoint() > before, Guarantee.FOLLOW_GOES_ON, "there is no new point: " + command.stop());
            run.requireEqual(expected, Contents.of(archive), Guarantee.POINT_IS_A_REAL_STATE);
        }
        if (command.hasEnded()) {
            run.require(false, Guarantee.FOLLOW_GOES_ON, "it has ended: " + command.stop());
        }
    }

    @Override
    public void close() {
        run.step("backup follow is stopped: " + command.stop().err());
    }
}
