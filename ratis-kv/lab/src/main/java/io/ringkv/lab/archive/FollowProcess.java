package io.ringkv.lab.archive;

import io.ringkv.cli.command.TlsFlags;
import io.ringkv.client.TlsOptions;
import io.ringkv.lab.workload.call.OwnSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Starts, kills and pauses the process that writes the archive of a run. Thread-safe. */
public final class FollowProcess {
    final Path archive;
    final Duration pointEvery;
    private final Path cuts;
    private final Path log;
    private final ProcessBuilder builder;

    /**
     * Its clock is this plus {@link System#nanoTime}, which all processes of a machine share, so no step of the wall
     * clock misplaces a point.
     */
    private final Instant origin = Instant.now().minusNanos(System.nanoTime());

    private @Nullable Process process;

    /**
     * @param main takes the arguments, and then the archive, the file for the times of cuts, the interval and the
     *     origin of the clock
     */
    public FollowProcess(
            Path run, Class<?> main, List<String> arguments, Optional<TlsOptions> tls, Duration pointEvery) {
        this.archive = run.resolve("archive").toAbsolutePath();
        this.cuts = run.resolve("follow-cuts");
        this.log = run.resolve("follow.log");
        this.pointEvery = pointEvery;
        List<String> command = OwnSession.java(main.getName(), "256m");
        command.addAll(arguments);
        command.addAll(List.of(archive.toString(), cuts.toString(), pointEvery.toString(), origin.toString()));
        builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        TlsFlags.export(tls, builder.environment());
    }

    synchronized void start() throws IOException {
        process = builder.start();
    }

    /** Fails if the process has ended by itself. */
    synchronized void checkAlive() throws IOException {
        if (process != null && !process.isAlive()) {
            throw new IOException("backup follow ended with exit code " + process.exitValue() + "; see " + log);
        }
    }

    synchronized void kill() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
            process = null;
        }
    }

    /** @param signal STOP or CONT */
    synchronized void signal(String signal) throws IOException, InterruptedException {
        if (process != null
                && new ProcessBuilder("sh", "-c", "kill -" + signal + " " + process.pid())
                                .start()
                                .waitFor()
                        != 0) {
            throw new IOException("backup follow could not be sent SIG" + signal + "; see " + log);
        }
    }

    /** Grows when a cut begins. */
    long cutsBytes() {
        return cuts.toFile().length();
    }

    /** The times at which a HOLD was about to be sent. */
    NavigableSet<Instant> cutTimes() throws IOException {
        return Files.readAllLines(cuts).stream().map(Instant::parse).collect(Collectors.toCollection(TreeSet::new));
    }

    Instant now() {
        return origin.plusNanos(System.nanoTime());
    }
}
